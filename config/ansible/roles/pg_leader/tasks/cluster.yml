# What concerns the whole cluster, and so runs on one host.
---
# Facts outlive a play, and a later one must not take each of its batches for the last.
- name: Forget to which hosts the role has come
  ansible.builtin.set_fact:
    _pg_leader_is_visited: false
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ pg_leader_hosts }}"

- name: Share the configuration
  when: pg_leader_configuration | length > 0
  block:
    # A rule may contain a password.
    - name: Write the configuration
      ansible.builtin.copy:
        content: "{{ pg_leader_configuration }}"
        dest: "{{ _pg_leader_folder }}/cluster.conf"
        owner: postgres
        mode: "0400"
      check_mode: false
      changed_when: false
      diff: false
      no_log: true

    # The file removes whatever it lacks, such as a value of "config set", so each play says that beforehand.
    - name: List the changes of the configuration
      ansible.builtin.command:
        argv: [pg_leaderctl, config, apply, --dry-run, --yes, "{{ _pg_leader_folder }}/cluster.conf"]
      register: _pg_leader_preview
      check_mode: false
      changed_when: false

    - name: Show the changes of the configuration, and what they cost
      vars:
        _pg_leader_changes: "{{ _pg_leader_preview.stdout_lines | select('match', 'would ') | list }}"
      ansible.builtin.debug:
        msg: "{{ _pg_leader_changes + _pg_leader_preview.stderr_lines }}"
      when: _pg_leader_changes | length > 0

    - name: Apply the configuration
      ansible.builtin.command:
        argv: >-
          {{ ['pg_leaderctl', 'config', 'apply', '--json'] + _pg_leader_dry_run
             + (['--yes'] if pg_leader_confirm | bool else []) + [_pg_leader_folder ~ '/cluster.conf'] }}
      register: _pg_leader_apply
      check_mode: false
      changed_when: _pg_leader_apply.rc == 0 and (_pg_leader_apply.stdout | from_json).changed

- name: List the nodes
  ansible.builtin.command:
    argv: [pg_leaderctl, list, --json]
  register: _pg_leader_list
  check_mode: false
  changed_when: false

# The primary comes last, so that there is only one switchover.  A loop would go on after a failure.
- name: Restart the nodes that need it, one at a time
  vars:
    _pg_leader_listed: "{{ (_pg_leader_list.stdout | from_json).nodes | rejectattr('role', 'eq', 'witness') | list }}"
    _pg_leader_due: >-
      {{ (_pg_leader_members | selectattr('is_outdated') | list
          + _pg_leader_listed | selectattr('pending_restart') | list) | map(attribute='node_id') | list }}
  ansible.builtin.command:
    argv: "{{ ['pg_leaderctl', 'restart', '--json'] + _pg_leader_dry_run + [item.node_id | string] }}"
  loop: >-
    {{ (_pg_leader_listed | rejectattr('role', 'eq', 'primary') | list
        + _pg_leader_listed | selectattr('role', 'eq', 'primary') | list)
       | selectattr('node_id', 'in', _pg_leader_due) | list }}
  loop_control:
    label: "{{ item.name }}"
    index_var: _pg_leader_index
  register: _pg_leader_restart
  check_mode: false
  changed_when: _pg_leader_restart.rc == 0 and (_pg_leader_restart.stdout | from_json).changed
  when: _pg_leader_index == 0 or _pg_leader_restart.rc | default(1) == 0
