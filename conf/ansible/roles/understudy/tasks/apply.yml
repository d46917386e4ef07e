- name: Tell the unit where the configuration is
  when: understudy_directory != '/etc/ha'
  block:
    - name: Make the folder for additions to the unit
      ansible.builtin.file:
        path: /etc/systemd/system/ha.service.d
        state: directory
        mode: '0755'
    - name: Name the directory
      ansible.builtin.copy:
        dest: /etc/systemd/system/ha.service.d/50-directory.conf
        mode: '0644'
        content: |
          [Unit]
          ConditionPathExists=|{{ understudy_directory }}/secret.key
          [Service]
          Environment="HA_CONF={{ understudy_directory }}"

- name: Forget another directory of an earlier run
  when: understudy_directory == '/etc/ha'
  ansible.builtin.file:
    path: /etc/systemd/system/ha.service.d/50-directory.conf
    state: absent

- name: Start the daemon, also after a reboot
  ansible.builtin.systemd:
    name: ha
    state: started
    enabled: true
    daemon_reload: true

# Also without a change: an earlier run may have ended before this step.
- name: Let the daemon read its files
  when: understudy_daemon.stdout == 'active'
  ansible.builtin.command: ha daemon reload --conf {{ understudy_directory | quote }}
  changed_when: false

# The other nodes follow. Until then their configuration differs, or their daemon does not run.
- name: Expect a cluster that is well
  ansible.builtin.include_tasks: well.yml
  vars:
    understudy_all_ran: "{{ ansible_play_hosts_all
      | map('extract', hostvars, ['understudy_daemon', 'stdout']) | unique == ['active'] }}"
    understudy_also_well: "{{ '^never$' if inventory_hostname == ansible_play_hosts_all[-1]
      else 'CONFIG_SKEW: |new configuration ' if understudy_all_ran
      else 'cluster \\S+: (?!UNKNOWN)' }}"
