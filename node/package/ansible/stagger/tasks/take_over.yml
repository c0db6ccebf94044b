# With `strategy: free` several hosts can be in this file at once. Tickets order them, as in Lamport's bakery algorithm.
# A host draws its ticket only here. Other strategies play this file for one host at a time, in any order, so none may wait for a host outside it.
- name: Make the other hosts wait for this host's ticket
  ansible.builtin.set_fact:
    stagger_ticket: 0

- name: Draw a ticket for the takeover
  ansible.builtin.set_fact:
    stagger_ticket: "{{ (stagger_tickets | max // 100000 + 1) * 100000 + ansible_play_hosts_all.index(inventory_hostname) }}"

- name: Let the hosts with earlier tickets go first
  ansible.builtin.include_tasks: await_ticket.yml
  when: stagger_hosts_ahead | int > 0

- name: Take no further node down after a failure
  ansible.builtin.assert:
    that: ansible_play_hosts_all | difference(ansible_play_hosts) | length == 0
    fail_msg: >-
      {{ ansible_play_hosts_all | difference(ansible_play_hosts) | join(', ') }} has failed or is unreachable, so this node stays with its unit;
      run the role again when that is fixed, or leave that host out with --limit
    quiet: true

- name: Hand the node over to the agent
  ansible.builtin.command:
    argv: "{{ stagger_start_words }}"
  when: not ansible_check_mode
  changed_when: true

- name: Announce the takeover
  ansible.builtin.debug:
    msg: The node would be restarted once, and run by the agent instead of {{ stagger_setup.node.unit }}.
  when: ansible_check_mode
  changed_when: true

- name: Wait for the node
  ansible.builtin.import_tasks: await_node.yml

- name: Let the next host go
  ansible.builtin.set_fact:
    stagger_is_due: false
