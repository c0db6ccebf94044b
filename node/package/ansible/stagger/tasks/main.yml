- name: Install stagger
  ansible.builtin.import_tasks: install.yml

- name: Set up the agent, and prepare the upgrade
  when: stagger_program != ''  # only --check gets here without it
  block:
    - name: Set up the agent
      ansible.builtin.import_tasks: setup.yml

    - name: Prepare the upgrade
      ansible.builtin.include_tasks: upgrade.yml
      when: stagger_upgrade | length > 0
