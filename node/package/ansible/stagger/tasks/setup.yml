# The options and the key can be secrets, so these tasks log nothing. What stagger prints has none, and later tasks show it.
# The words are quoted for a shell, because the module `command` would expand $HOME in them.
- name: Run stagger setup
  ansible.builtin.shell: &setup
    cmd: "{{ stagger_setup_words | map('quote') | join(' ') }}"
    stdin: "{{ stagger_key }}"
  check_mode: false
  no_log: true
  register: stagger_first_setup
  failed_when: false
  changed_when: >-
    stagger_first_setup.stdout | default('') != '' and
    ((stagger_first_setup.stdout | from_json).changed or (stagger_first_setup.stdout | from_json).differences | length > 0)

# Only setup knows the agent's user, so the secrets come after it, and setup then checks them.
- name: Give the agent its secrets
  when: stagger_secrets | length > 0 and stagger_config != ''
  block:
    - name: Find the agent's user
      ansible.builtin.stat:
        path: /var/lib/{{ stagger_service | replace('@', '-') }}
      register: stagger_state

    - name: Write the secrets
      ansible.builtin.copy:
        content: "{{ stagger_secrets[stagger_secret] }}\n"
        dest: "{{ stagger_secrets_prefix ~ stagger_secret | regex_replace('[-_]file$', '') }}"
        owner: "{{ stagger_state.stat.pw_name | default('root') }}"
        mode: "0600"
      diff: false
      no_log: true
      loop: "{{ stagger_secrets | list }}"
      loop_control:
        loop_var: stagger_secret
      register: stagger_written

- name: Run stagger setup with the new secrets
  ansible.builtin.shell: *setup
  no_log: true
  when: stagger_written is changed
  register: stagger_second_setup
  failed_when: false

- name: Show what setup has changed, and its notes
  ansible.builtin.debug:
    msg: "{{ stagger_setup.differences + stagger_setup.changes + stagger_setup.notes }}"
  when: stagger_first_setup is changed and stagger_setup | length > 0

- name: Stop if the agent cannot start
  ansible.builtin.fail:
    msg: "{{ stagger_last_setup.stderr_lines | default([]) + stagger_setup.notes | default([]) + stagger_setup.next | default([]) }}"
  when: stagger_setup | length == 0 or not (stagger_setup.ready or (ansible_check_mode and stagger_key != ''))

# The tasks below also start agents without `setup --start`, which would refuse.
- name: Stop if a start would do harm
  ansible.builtin.fail:
    msg: "{{ ['The agent is not started, since ' ~ stagger_setup.obstacle] + stagger_setup.notes }}"
  when: stagger_setup.obstacle is defined

- name: Stop if the node was started by hand
  ansible.builtin.fail:
    msg: "{{ ['The agent is to run this node, and no unit does now. Type this on the host, and run the role again:'] + stagger_setup.next }}"
  when: stagger_setup.next | select('match', 'kill ') | list | length > 0

- name: Note the hosts that have got this far
  ansible.builtin.set_fact:
    stagger_hosts: "{{ ansible_play_batch }}"
    stagger_is_due: "{{ stagger_takes_over }}"
    stagger_ticket: -1

# An earlier run might have ended because a node did not come back.
- name: Before any takeover, wait for the nodes that have an agent already
  when: not stagger_takes_over and stagger_tickets | length > 0
  block:
    - name: Find out whether the agent is enabled
      ansible.builtin.command:
        argv: [systemctl, is-enabled, "{{ stagger_service }}"]
      check_mode: false
      register: stagger_enabled
      changed_when: false
      failed_when: false

    - name: Wait for its node
      ansible.builtin.include_tasks: await_node.yml
      when: stagger_enabled.rc == 0

# This restarts the node without a turn, as there is no agent yet. An include for each host makes them go one after another.
- name: Take over nodes from their units, one host at a time
  ansible.builtin.include_tasks: take_over.yml
  loop: "{{ stagger_hosts if stagger_takes_over else [] }}"
  loop_control:
    loop_var: stagger_host
  when: stagger_host == inventory_hostname

# The node keeps running when its agent restarts. The service is ready only when the chain answers, which is not waited for.
- name: Start the agent, or restart it with its new settings
  ansible.builtin.systemd:
    name: "{{ stagger_service }}"
    enabled: true
    daemon_reload: "{{ stagger_first_setup is changed }}"
    state: "{{ 'restarted' if (stagger_first_setup is changed or stagger_written is changed) and not stagger_takes_over else 'started' }}"
    no_block: true

- name: Wait until the agent answers
  ansible.builtin.shell:
    cmd: >-
      [ -z "$(systemctl list-jobs --no-legend {{ stagger_service | quote }}.service | grep -v ' start  *running')" ] &&
      {{ stagger_program }} status --json --config {{ stagger_config | quote }}
  check_mode: false
  register: stagger_status
  until: stagger_status.rc == 0 or ansible_check_mode
  retries: "{{ stagger_patience | int // 5 + 1 }}"
  delay: 5
  changed_when: false
  failed_when: stagger_status.rc != 0 and not ansible_check_mode

# Earlier releases have barred the old unit only in part, and a takeover can have been interrupted.
- name: Complete an earlier takeover
  when: stagger_setup.runtime == 'process' and not stagger_takes_over and stagger_status.rc == 0
  block:
    - name: List the steps that are left
      ansible.builtin.command:
        argv: "{{ stagger_start_words + ['--dry-run'] }}"
      check_mode: false
      register: stagger_left
      failed_when: false  # a refusal lists no steps
      changed_when: ansible_check_mode and stagger_has_steps_left

    - name: Take those steps
      ansible.builtin.command:
        argv: "{{ stagger_start_words }}"
      when: stagger_has_steps_left and not ansible_check_mode
      throttle: 1
      changed_when: true
