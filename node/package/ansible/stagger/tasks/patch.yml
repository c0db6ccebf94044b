# All hosts get the request before any is waited for. The agents of a group work out the order themselves.
- name: Copy the patch's binary
  ansible.builtin.copy:
    src: "{{ stagger_patch_file }}"
    dest: "{{ stagger_patch_copy }}"
    mode: "0644"
  diff: false
  when: stagger_patch_is_local
  register: stagger_patch_binary

# A URL can have a password, so this task logs nothing. What the script prints has none, and later tasks show it.
- name: Request the patch, unless an earlier run has
  ansible.builtin.shell:
    cmd: "{{ ([stagger_python, '-', 'check' if ansible_check_mode else 'request'] + stagger_patch_words + stagger_patch_flags) | map('quote') | join(' ') }}"
    stdin: "{{ lookup('ansible.builtin.file', 'patch.py') }}"
  check_mode: false
  no_log: true
  register: stagger_patch_request
  changed_when: stagger_patch_result.changed | default(false)
  failed_when: false
  vars:
    stagger_patch_result: "{{ stagger_patch_request.stdout | default('{}', true) | from_json }}"

- name: Wait until the patch has passed its trial, or has failed
  ansible.builtin.shell:
    cmd: "{{ ([stagger_python, '-', 'await'] + stagger_patch_words + ['--to=' ~ stagger_patch.to]) | map('quote') | join(' ') }}"
    stdin: "{{ lookup('ansible.builtin.file', 'patch.py') }}"
  when:
    - not ansible_check_mode
    - (stagger_patch_request.stdout | default('{}', true) | from_json).result | default('') in ['requested', 'waiting']
  register: stagger_patch_end
  until: (stagger_patch_end.stdout | default('{}', true) | from_json).result | default('') != 'waiting'
  retries: "{{ stagger_patch_patience_s | int // 60 + 1 }}"
  delay: 1
  changed_when: false
  failed_when: false
  ignore_errors: true  # if the time has run out, the next task says for what the patch waits

- name: Report each host's result
  ansible.builtin.assert:
    that: stagger_patch_result.result in ['installed', 'unchanged', 'superseded'] or (ansible_check_mode and stagger_patch_result.result != 'refused')
    success_msg: "{{ stagger_patch_result.result }}: {{ stagger_patch_result.text }}"
    fail_msg: "{{ stagger_patch_result.result }}: {{ stagger_patch_result.text }}"
  vars:
    stagger_last: "{{ stagger_patch_request if stagger_patch_end is skipped else stagger_patch_end }}"
    stagger_patch_result: >-
      {{ stagger_last.stdout | from_json if stagger_last.stdout | default('')
         else {'result': 'refused', 'text': stagger_last.stderr | default('stagger_patch is not valid')} }}
