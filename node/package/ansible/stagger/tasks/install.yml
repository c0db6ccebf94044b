- name: Check the variables
  ansible.builtin.assert:
    that:
      - "'://' not in stagger_package or stagger_package_checksum != ''"
      - stagger_upgrade | length == 0 or 'name' in stagger_upgrade
      - stagger_patch | length == 0 or 'to' in stagger_patch
    fail_msg: a URL in stagger_package needs stagger_package_checksum, stagger_upgrade needs `name`, and stagger_patch needs `to`
    quiet: true

- name: Create the folder for packages and binaries
  ansible.builtin.file:
    path: "{{ stagger_cache }}"
    state: directory
    mode: "0700"
  register: stagger_folder

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ stagger_package }}"
    dest: "{{ stagger_package_copy }}"
    mode: "0644"
  diff: false
  when: stagger_package != '' and '://' not in stagger_package
  register: stagger_copied

- name: Download the package
  ansible.builtin.get_url:
    url: "{{ stagger_package }}"
    checksum: "{{ stagger_package_checksum }}"
    dest: "{{ stagger_package_copy }}"
    mode: "0644"
  when: "'://' in stagger_package and not (ansible_check_mode and stagger_folder is changed)"
  no_log: "{{ '@' in stagger_package or '?' in stagger_package }}"

- name: Install the package, unless its program is the installed one
  ansible.builtin.command:
    argv: [sh, -s, --, "{{ stagger_package_copy if stagger_package else '' }}", "{{ 'check' if ansible_check_mode else 'install' }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'install.sh') }}"
  check_mode: false
  register: stagger_found
  changed_when: "'differs' in stagger_found.stderr_lines"
