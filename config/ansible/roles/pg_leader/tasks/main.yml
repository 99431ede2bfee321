---
- name: Check the variables
  ansible.builtin.assert:
    that:
      - pg_leader_package | length > 0
      - pg_leader_secret | string | length > 0
      - inventory_hostname in pg_leader_hosts
    fail_msg: Set pg_leader_package and pg_leader_secret, and put this host in the group pg_leader.
    quiet: true

- name: Note that the role has come to this host
  ansible.builtin.set_fact:
    _pg_leader_is_visited: true

# Check mode needs the files too.  They exist only for as long as the role runs.
- name: Make a temporary directory
  ansible.builtin.command:
    argv: [sh, -ec, 'folder=$(mktemp -d /run/pg_leader_role.XXXXXXXX); chmod 711 "$folder"; echo "$folder"']
  register: _pg_leader_mktemp
  check_mode: false
  changed_when: false

- name: Keep the host as declared
  block:
    - name: Install the package
      ansible.builtin.import_tasks: package.yml

    # The commands that would run are those of a package which is not there yet.
    - name: Keep the node as declared
      when: not (ansible_check_mode and _pg_leader_would_install)
      block:
        - name: Set up the node
          ansible.builtin.import_tasks: node.yml

        # An import would test the condition for each task, and so go on at another host after a failure.
        # Only the last batch knows all nodes that need a restart, and so can leave the primary to the end.
        - name: Configure and restart the cluster, from one of its hosts
          ansible.builtin.include_tasks: cluster.yml
          when: _pg_leader_is_last_batch | bool and inventory_hostname in _pg_leader_present[:1]

  always:
    - name: Remove the temporary directory
      ansible.builtin.file:
        path: "{{ _pg_leader_folder }}"
        state: absent
      check_mode: false
      changed_when: false
