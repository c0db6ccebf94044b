# A task does not see what other hosts do while it runs, and it holds one of the forks. So this file includes itself.
- name: Wait for the takeovers ahead
  ansible.builtin.wait_for:
    timeout: "{{ 15 * stagger_hosts_ahead | int }}"

- name: Look again
  ansible.builtin.include_tasks: await_ticket.yml
  when: stagger_hosts_ahead | int > 0
