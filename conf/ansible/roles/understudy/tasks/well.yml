- name: Wait until the cluster is well
  ansible.builtin.command: ha status --check --conf {{ understudy_directory | quote }}
  register: understudy_status
  until: >-
    understudy_status.stdout is search('cluster \S+: (' ~ understudy_words | join('|') ~ ') ')
    or understudy_status.stdout is search(understudy_also_well | default('^never$'))
  retries: '{{ understudy_patience | int // 2 }}'
  delay: 2
  changed_when: false
  failed_when: false
  vars:
    # An option -e and an inventory give a string, such as "OK,UNPROTECTED".
    understudy_words: "{{ understudy_well | string | regex_findall('[A-Z]+') }}"
