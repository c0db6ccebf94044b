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

# After some failed tries, CometBFT dials a peer at growing intervals. Until then, the next sentry might be the validator's last.
- name: Wait until a validator of its group is connected to it, if it is a sentry
  ansible.builtin.command:
    argv: ["{{ ansible_facts.python.executable | default('python3') }}", "-", "{{ stagger_program }}", status, --json, --config, "{{ stagger_config }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'check_link.py') }}"
  register: stagger_linked
  until: stagger_linked.rc == 0
  retries: "{{ stagger_patience | int // 5 + 1 }}"
  delay: 5
  changed_when: false
  when: not ansible_check_mode
