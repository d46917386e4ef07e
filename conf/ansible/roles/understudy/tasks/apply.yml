- name: Start the daemon, also after a reboot
  ansible.builtin.systemd:
    name: ha
    state: started
    enabled: true

# Also without a change: an earlier run may have ended before this step.
- name: Let the daemon read its files
  when: understudy_daemon.stdout == 'active'
  ansible.builtin.command: ha daemon reload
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
