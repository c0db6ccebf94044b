- name: Take no further node down after a failure
  ansible.builtin.assert:
    that: ansible_play_batch | length == stagger_hosts | length
    fail_msg: the node of another host has not come back, so this one stays with its unit; run the role again when that is fixed
    quiet: true

- name: Stop the node's unit
  ansible.builtin.systemd:
    name: "{{ stagger_setup.node.unit }}"
    enabled: false
    state: stopped

- name: Start the agent, which starts the node
  ansible.builtin.systemd:
    name: "{{ stagger_service }}"
    enabled: true
    daemon_reload: true
    state: restarted
    no_block: true

- name: Wait until the node is in sync, and signs if it is in the validator set
  ansible.builtin.command:
    argv: ["{{ stagger_program }}", status, --json, --config, "{{ stagger_config }}"]
  vars:
    stagger_now: "{{ stagger_taken.stdout | default('{}', true) | from_json }}"
  register: stagger_taken
  until: >-
    stagger_now.stage | default('') == 'running' and stagger_now.node.answers | default(false) and not stagger_now.node.catching_up and
    (stagger_now.signing | default(false) or not stagger_now.in_set | default(true))
  retries: "{{ stagger_patience | int // 5 + 1 }}"
  delay: 5
  changed_when: false
  when: not ansible_check_mode
