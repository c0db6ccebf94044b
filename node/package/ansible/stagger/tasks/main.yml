- name: Install stagger
  ansible.builtin.import_tasks: install.yml

- name: Set up the agent, prepare the upgrade, and patch the node
  when: stagger_program != ''  # only --check gets here without it
  block:
    - name: Set up the agent
      ansible.builtin.import_tasks: setup.yml

    - name: Prepare the upgrade
      ansible.builtin.include_tasks: upgrade.yml
      when: stagger_upgrade | length > 0

    - name: Patch the node
      ansible.builtin.include_tasks: patch.yml
      when: stagger_patch | length > 0
