# What the tasks derive from the variables, and from the results of earlier tasks.
---
_pg_leader_is_file: "{{ pg_leader_package.endswith('.deb') }}"
_pg_leader_folder: "{{ _pg_leader_mktemp.stdout }}"
_pg_leader_would_install: "{{ _pg_leader_first is changed or _pg_leader_apt is changed }}"

# The variables of other hosts do not include the defaults of a role.
_pg_leader_nodes: >-
  {% for host in pg_leader_hosts -%}
  {{ hostvars[host].pg_leader_address | default(host) }}{{ '' if loop.last else ',' }}
  {%- endfor %}

_pg_leader_setup: >-
  {{ ['pg_leaderctl', 'setup', '--json',
      '--nodes=' ~ _pg_leader_nodes,
      '--address=' ~ pg_leader_address,
      '--secret-file=' ~ _pg_leader_folder ~ '/secret']
     + (['--stop-in-turn=' ~ pg_leader_stop_in_turn] if pg_leader_stop_in_turn | string != '' else [])
     + pg_leader_setup_options }}

_pg_leader_dry_run: "{{ ['--dry-run'] if ansible_check_mode else [] }}"

# The hosts that have failed, or that --limit or "serial" leaves out.
_pg_leader_absent: "{{ pg_leader_hosts | reject('in', ansible_play_batch) | list }}"

# What is known of each host of this batch or an earlier one that is a node: "host", "node_id" and "is_outdated".
_pg_leader_members: >-
  {{ ansible_play_hosts | select('in', pg_leader_hosts) | map('extract', hostvars)
     | selectattr('_pg_leader_member', 'defined') | map(attribute='_pg_leader_member') | list }}

# Of these, the ones in this batch; and whether "serial" has left no host of the cluster for a later batch.
_pg_leader_present: "{{ _pg_leader_members | map(attribute='host') | select('in', ansible_play_batch) | list }}"
_pg_leader_is_last_batch: >-
  {{ ansible_play_hosts | select('in', pg_leader_hosts) | map('extract', hostvars)
     | map(attribute='_pg_leader_is_visited', default=false) | list is all }}
