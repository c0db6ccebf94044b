# What the tasks derive from the role's variables and from earlier results. Nothing is stored as a fact, which -v would print.

stagger_cache: /var/cache/stagger
stagger_package_copy: "{{ stagger_cache }}/stagger{{ '.deb' if stagger_package | regex_search('[.]deb($|[?])') else '.tar.gz' }}"

# sudo's PATH lacks /usr/local/bin on some systems.
stagger_program: "{{ stagger_found.stdout }}"

stagger_setup_words: >-
  {%- set words = [stagger_program, 'setup', '--json'] -%}
  {%- for name, value in stagger_options.items() -%}
  {%-   set flag = '--' ~ name | replace('_', '-') -%}
  {%-   if value is sameas true -%}
  {%-     set _ = words.append(flag) -%}
  {%-   elif value is sameas false -%}
  {%-     set _ = words.append(flag ~ '=no') -%}
  {%-   elif value is iterable and value is not string -%}
  {%-     set _ = words.append(flag ~ '=' ~ value | join(',')) -%}
  {%-   else -%}
  {%-     set _ = words.append(flag ~ '=' ~ value) -%}
  {%-   endif -%}
  {%- endfor -%}
  {%- for name in stagger_secrets -%}
  {%-   set _ = words.append('--' ~ name | replace('_', '-') ~ '=' ~ stagger_secrets_prefix ~ name | regex_replace('[-_]file$', '')) -%}
  {%- endfor -%}
  {{ words + (['--import=-'] if stagger_key else []) + (['--dry-run'] if ansible_check_mode else []) }}

# What `stagger setup --json` has printed last; empty if it has not got that far.
stagger_last_setup: "{{ stagger_first_setup if stagger_second_setup is skipped else stagger_second_setup }}"
stagger_setup: "{{ stagger_last_setup.stdout | default('{}', true) | from_json }}"
stagger_config: "{{ (stagger_first_setup.stdout | default('{}', true) | from_json).config | default('') }}"
stagger_instance: "{{ stagger_config | basename | regex_replace('[.]conf$', '') }}"
stagger_service: "{{ 'stagger' if stagger_instance == 'agent' else 'stagger@' ~ stagger_instance }}"
stagger_takes_over: "{{ stagger_setup.next | select('match', 'systemctl disable ') | list | length > 0 }}"
# stagger ignores SIGINT during its steps, so the time limit ends only its wait for the node.
stagger_start_words: >-
  {{ ['timeout', '--foreground', '--verbose', '--signal=INT', stagger_patience | string,
      stagger_program, 'setup', '--start', '--json', '--config', stagger_config]
     + (['--yes'] if stagger_options['yes'] | default(false) else []) }}
stagger_has_steps_left: "{{ (stagger_left.stdout | default('{}', true) | from_json).steps | default([]) | length > 0 }}"

# The tickets of the hosts whose takeover is still to come, or in progress. A ticket is -1 before its host asks for one, and 0 while it is drawn.
stagger_tickets: >-
  {{ ansible_play_batch | map('extract', hostvars) | selectattr('stagger_is_due', 'defined') | selectattr('stagger_is_due')
     | map(attribute='stagger_ticket') | map('int') | list }}
stagger_hosts_ahead: "{{ stagger_tickets | select('ge', 0) | select('lt', stagger_ticket | int) | list | length }}"

stagger_upgrade_file: "{{ stagger_upgrade.file | default('') }}"
stagger_upgrade_is_local: "{{ stagger_upgrade_file != '' and '://' not in stagger_upgrade_file }}"
stagger_upgrade_copy: "{{ stagger_cache }}/{{ stagger_service }}.upgrade"
stagger_upgrade_options: "{{ stagger_upgrade | combine({'file': stagger_upgrade_copy} if stagger_upgrade_is_local else {}) }}"

stagger_python: "{{ ansible_facts.python.executable | default('python3') }}"

stagger_patch_patience_s: "{{ stagger_patch.timeout | default(7200) }}"
stagger_patch_file: "{{ stagger_patch.file | default('') }}"
stagger_patch_is_local: "{{ stagger_patch_file != '' and '://' not in stagger_patch_file }}"
stagger_patch_copy: "{{ stagger_cache }}/{{ stagger_service }}.patch"
# Only the name and the content identify a patch, so a different reason or timeout does not restart any node again.
stagger_patch_words: >-
  {{ [stagger_program, stagger_config, stagger_cache ~ '/' ~ stagger_service ~ '.patched',
      [stagger_patch.to | string,
       stagger_patch_binary.checksum | default('') if stagger_patch_is_local else stagger_patch.checksum | default(stagger_patch_file)]
      | to_json | hash('sha256')] }}
stagger_patch_flags: >-
  {%- set words = [] -%}
  {%- for name, value in (stagger_patch | combine({'file': stagger_patch_copy} if stagger_patch_is_local else {})).items() -%}
  {%-   if name != 'timeout' and value is not sameas false -%}
  {%-     set _ = words.append('--' ~ name | replace('_', '-') ~ ('' if value is sameas true else '=' ~ value)) -%}
  {%-   endif -%}
  {%- endfor -%}
  {{ words }}
