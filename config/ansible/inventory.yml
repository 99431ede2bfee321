# The hosts of the cluster, and the variables of the role.  The files lie beside site.yml.
---
pg_leader:
  hosts:
    db0:
    db1:
    db2:
  vars:
    pg_leader_package: pg_leader.deb
    pg_leader_secret: "{{ lookup('ansible.builtin.file', 'cluster.secret') }}"
    pg_leader_configuration: "{{ lookup('ansible.builtin.file', 'cluster.conf') }}"
