# With some of the nodes the playbook would not see a key that the others have, and make another.
- name: Refuse a run without all nodes
  when: ansible_play_hosts_all | length < groups['understudy'] | length
  ansible.builtin.fail:
    msg: 'All nodes of the group understudy must take part, because they share the key and the
      files. Leave out --limit.'

- name: Look whether the daemon runs
  ansible.builtin.command: systemctl is-active ha
  register: understudy_daemon
  changed_when: false
  failed_when: false

- name: Make the directory
  ansible.builtin.command:
    argv: [install, -d, -m, '755', '{{ understudy_directory }}']
    creates: '{{ understudy_directory }}'

- name: Keep the present files
  ansible.builtin.shell: |
    rm -rf /var/lib/ha/before-ansible
    mkdir -p -m 700 /var/lib/ha /var/lib/ha/before-ansible
    cp -a '{{ understudy_directory }}/.' /var/lib/ha/before-ansible/
  changed_when: false

- name: Write the configuration
  ansible.builtin.copy:
    src: '{{ understudy_files }}/'
    dest: '{{ understudy_directory }}/'
    owner: root
    group: root
    mode: preserve
  diff: false

- name: Make the key once, and give it to all nodes
  ansible.builtin.include_tasks: key.yml

- name: Check the configuration
  ansible.builtin.command: ha check --conf {{ understudy_directory | quote }}
  register: understudy_check
  changed_when: false
  failed_when: false

# A node that restarts must not find files that another node refuses.
- name: Put the old files back on all nodes if one node refuses the new ones
  when: ansible_play_hosts | map('extract', hostvars, ['understudy_check', 'rc']) | sum > 0
  block:
    - name: Put the old files back
      ansible.builtin.shell: |
        cd '{{ understudy_directory }}'
        cp -a /var/lib/ha/before-ansible/. .
        find . -type f | while read -r name; do
          [ -e "/var/lib/ha/before-ansible/$name" ] || rm -f "$name"
        done
    - name: Say what ha check has found
      ansible.builtin.fail:
        msg: "{{ ['A node refuses the new files. The old ones are back.']
          + understudy_check.stdout_lines + understudy_check.stderr_lines }}"

- name: Remove the copy of the old files
  ansible.builtin.file:
    path: /var/lib/ha/before-ansible
    state: absent
  changed_when: false
