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

# A unit that is only disabled would start a second node at the next `systemctl restart`.
- name: Keep the node's unit from starting, as setup says
  ansible.builtin.shell:
    cmd: "{{ stagger_line }}"
  loop: "{{ stagger_setup.next | select('match', 'sh -c ') | list }}"
  loop_control:
    loop_var: stagger_line
  changed_when: true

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

- name: Wait for the node
  ansible.builtin.import_tasks: await_node.yml

- name: Let the next host go
  ansible.builtin.set_fact:
    stagger_is_due: false
