# Installs understudy on the hosts of the group "understudy", and rolls changes out. The manual is
# docs/install.md#ansible.

- name: Install or upgrade the package, one node at a time
  hosts: understudy
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - ansible.builtin.include_role: {name: understudy, tasks_from: package}

- name: Write the configuration on all nodes, and check it
  hosts: understudy
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.include_role: {name: understudy, tasks_from: files}

- name: Let the daemons use it, one node at a time
  hosts: understudy
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - ansible.builtin.include_role: {name: understudy, tasks_from: apply}
