# Sets up a cluster, and keeps it as declared; see docs/guide/setup.md.
#
#   ansible-playbook -i inventory.yml site.yml
---
- name: Keep a cluster of pg_leader
  hosts: pg_leader
  become: true
  gather_facts: false
  roles:
    - pg_leader
