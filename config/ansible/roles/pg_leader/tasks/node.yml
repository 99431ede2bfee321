# Makes the server of this host a node, and sets _pg_leader_member if it is one.
---
- name: Write the secret
  ansible.builtin.copy:
    content: "{{ pg_leader_secret | string | trim }}\n"
    dest: "{{ _pg_leader_folder }}/secret"
    owner: postgres
    mode: "0400"
  check_mode: false
  changed_when: false
  diff: false
  no_log: true

- name: Find out what the host needs
  ansible.builtin.command:
    argv: "{{ _pg_leader_setup + ['--dry-run'] }}"
  register: _pg_leader_plan
  check_mode: false
  changed_when: ansible_check_mode and _pg_leader_plan.rc == 0 and (_pg_leader_plan.stdout | from_json).changed

- name: Show where the node is not as declared, and how to change that
  ansible.builtin.debug:
    msg: "{{ (_pg_leader_plan.stdout | from_json).differences }}"
  when: (_pg_leader_plan.stdout | from_json).differences | default([]) | length > 0

- name: Refuse to wait for hosts that will not come
  ansible.builtin.fail:
    msg: >-
      This host has found no running cluster, and a new one needs all hosts at once.
      These take no part now: {{ _pg_leader_absent | join(', ') }}.
      For a new cluster, run the play on all hosts, without --limit and "serial".
      If the cluster exists, start its servers, and check the secret.
  when: _pg_leader_absent | length > 0 and (_pg_leader_plan.stdout | from_json).step in ['create', 'wait']

# In the background, since the hosts wait for each other, and Ansible may have fewer forks than hosts.
- name: Run the setup
  when: not ansible_check_mode and (_pg_leader_plan.stdout | from_json).changed
  block:
    - name: Start the setup
      ansible.builtin.command:
        argv: "{{ _pg_leader_setup }}"
      async: "{{ pg_leader_setup_seconds }}"
      poll: 0
      register: _pg_leader_job
      changed_when: false

    - name: Wait for the setup
      ansible.builtin.async_status:
        jid: "{{ _pg_leader_job.ansible_job_id }}"
      register: _pg_leader_result
      until: _pg_leader_result is finished
      retries: "{{ pg_leader_setup_seconds | int // 3 }}"
      delay: 3
      changed_when: _pg_leader_result.rc | default(1) == 0 and (_pg_leader_result.stdout | from_json).changed

    - name: Show the warnings of the setup
      ansible.builtin.debug:
        var: _pg_leader_result.stderr_lines
      when: _pg_leader_result.stderr | length > 0

# Unlike a handler, this also finds an upgrade that an interrupted play or another tool has made.
- name: Look for a server that runs a library which has been replaced
  ansible.builtin.shell: |
    pg_lsclusters --no-header | while read -r version name port status owner data log; do
      grep -hs '/pg_leader\.so (deleted)$' "/proc/$(head -n 1 "$data/postmaster.pid" 2>/dev/null)/maps" || true
    done
  register: _pg_leader_replaced
  check_mode: false
  changed_when: false

- name: Note the node
  vars:
    _pg_leader_answer: "{{ _pg_leader_result.stdout | default(_pg_leader_plan.stdout) | from_json }}"
  ansible.builtin.set_fact:
    _pg_leader_member: >-
      {{ {'host': inventory_hostname, 'node_id': _pg_leader_answer.node_id,
          'is_outdated': _pg_leader_replaced.stdout != ''} }}
  when: not ansible_check_mode or (_pg_leader_answer.step == 'join' and _pg_leader_answer.node_id is number)
