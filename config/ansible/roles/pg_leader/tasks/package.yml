# Installs or upgrades the package, which restarts no server.
---
# On an empty host, apt may lack both the repository and the Python module that check mode needs.
- name: Look for the package
  ansible.builtin.stat:
    path: /usr/bin/pg_leaderctl
    get_checksum: false
  register: _pg_leader_first
  changed_when: not _pg_leader_first.stat.exists
  when: ansible_check_mode

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ pg_leader_package }}"
    dest: "{{ _pg_leader_folder }}/package.deb"
    mode: "0644"
  check_mode: false
  changed_when: false
  diff: false
  when: _pg_leader_is_file and _pg_leader_first is not changed

# In check mode, the apt module of newer versions of Ansible does not update the lists, and so would
# not find a new release.  Outside check mode, that module might install what it needs itself.
- name: Update the lists of packages  # noqa: command-instead-of-module
  ansible.builtin.command: apt-get update
  check_mode: false
  changed_when: false
  when: ansible_check_mode and _pg_leader_first is not changed

- name: Install or upgrade the package
  ansible.builtin.apt:
    deb: "{{ _pg_leader_folder ~ '/package.deb' if _pg_leader_is_file else omit }}"
    name: "{{ omit if _pg_leader_is_file else pg_leader_package }}"
    update_cache: true
  register: _pg_leader_apt
  when: _pg_leader_first is not changed
