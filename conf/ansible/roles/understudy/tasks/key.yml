- name: Look for the key
  ansible.builtin.stat:
    path: '{{ understudy_directory }}/secret.key'
  register: understudy_key
  no_log: true

- name: Find the nodes that have it
  ansible.builtin.set_fact:
    understudy_holders: "{{ ansible_play_hosts | zip(ansible_play_hosts
      | map('extract', hostvars, ['understudy_key', 'stat', 'exists'])) | selectattr(1)
      | map(attribute=0) | list }}"

- name: Refuse nodes with different keys
  when: >-
    understudy_holders | map('extract', hostvars, ['understudy_key', 'stat', 'checksum'])
    | unique | length > 1
  ansible.builtin.fail:
    msg: 'The nodes have different keys. Copy secret.key of the right cluster to all of them.'

- name: Make the key on the first node
  when: understudy_holders == [] and inventory_hostname == ansible_play_hosts[0]
  ansible.builtin.shell: ha init --yes --nodes "$(uname -n)" --conf {{ understudy_directory | quote }}
  no_log: true

- name: Give the key to the nodes that lack it
  when: understudy_holders | length < ansible_play_hosts | length
  block:
    - name: Read the key
      ansible.builtin.slurp:
        src: '{{ understudy_directory }}/secret.key'
      delegate_to: '{{ (understudy_holders + ansible_play_hosts)[0] }}'
      run_once: true
      register: understudy_secret
      no_log: true
    - name: Write the key
      ansible.builtin.copy:
        content: '{{ understudy_secret.content | b64decode }}'
        dest: '{{ understudy_directory }}/secret.key'
        owner: root
        group: root
        mode: '0600'
      diff: false
      no_log: true
