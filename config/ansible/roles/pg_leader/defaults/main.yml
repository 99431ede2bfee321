# The variables of the role; docs/guide/setup.md describes them.
---
pg_leader_package: ""
pg_leader_secret: ""
pg_leader_configuration: ""
pg_leader_confirm: false

# Not the hosts of the play, of which --limit leaves only some.  These would create a cluster of their own.
pg_leader_hosts: "{{ groups['pg_leader'] | default([]) }}"
pg_leader_address: "{{ inventory_hostname }}"

pg_leader_stop_in_turn: ""
pg_leader_setup_options: []
pg_leader_setup_seconds: 86400
