- name: Copy the upgrade's binary
  ansible.builtin.copy:
    src: "{{ stagger_upgrade_file }}"
    dest: "{{ stagger_upgrade_copy }}"
    mode: "0644"
  diff: false
  when: stagger_upgrade_is_local
  register: stagger_binary

# A URL can have a password, so this task logs nothing, and the next one shows the error.
- name: Run stagger upgrade prepare, unless its work is still in place
  ansible.builtin.shell:
    cmd: >-
      {{ (['sh', '-s', '--', stagger_cache ~ '/' ~ stagger_service ~ '.prepared',
          (stagger_upgrade | to_json(sort_keys=true) ~ stagger_binary.checksum | default('')) | hash('sha256'),
          'lacking' if stagger_is_lacking else 'fine', 'check' if ansible_check_mode else 'prepare',
          stagger_python, stagger_program, 'upgrade', 'prepare', '--json', '--config', stagger_config]
         + stagger_upgrade_options.items() | map('join', '=') | map('regex_replace', '^', '--') | list) | map('quote') | join(' ') }}
    stdin: "{{ lookup('ansible.builtin.file', 'prepare.sh') }}"
  vars:
    stagger_now: "{{ stagger_status.stdout | default('{}', true) | from_json }}"
    stagger_next: "{{ stagger_now.upgrade | default({}, true) }}"
    stagger_is_next: "{{ stagger_next.name | default('') == stagger_upgrade.name | string }}"
    # The agent misses the binary, or does not know of a height that is still to come.
    stagger_is_lacking: >-
      {{ (stagger_is_next and stagger_next.lacks_binary | default(false)) or
         (not stagger_is_next and stagger_now.head | default(0, true) | int > 0 and
          stagger_upgrade.height | default(0) | int > stagger_now.head | int) }}
  check_mode: false
  no_log: true
  register: stagger_prepared
  changed_when: stagger_prepared.stdout | default('') != ''
  failed_when: false

- name: Stop if the upgrade is not prepared
  ansible.builtin.fail:
    msg: "{{ stagger_prepared.stderr_lines | default(['stagger_upgrade is not valid']) }}"
  when: stagger_prepared.rc | default(1) != 0
