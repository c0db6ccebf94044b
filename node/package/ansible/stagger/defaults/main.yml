# The variables of the role `stagger`. It runs as root, on hosts with systemd whose node is installed.
# Secrets stay out of Ansible's output at every verbosity; keep them in ansible-vault.

# The .deb or .tar.gz of a release: a file on the controller, or a URL. Empty: stagger is installed already.
# Either way, it has to be at least the release that this role comes from.
stagger_package: ""
# sha256:HEX; a URL needs it.
stagger_package_checksum: ""

# Options of `stagger setup`, without their dashes. A setting that you remove here stays as it is on the host.
# For a host with several nodes, apply the role once for each, with node-home.
#   stagger_options: {runtime: process, hours: "22:00-04:00", group-members: [http://10.0.0.1:26657, http://10.0.0.2:26657]}
# A validator without a group needs a witness, `others: [https://rpc.example.org]`, or `others: none` if you stop any spare yourself before `unpause`.
# A job that stops or starts the node's old unit stops the role, unless you accept that with `"yes": true`, in those quotation marks.
# With polkit before 0.106, the driver systemd needs `allow-all-units: true`, which gives the agent's user the power of root.
stagger_options: {}

# The mnemonic or private key of the validator's account, on KIRA and DCL.
stagger_key: ""

# Options of `stagger setup` that name a file with a secret, each with the secret itself. The role writes the files, for the agent's user alone.
#   stagger_secrets: {web-token-file: "{{ vault_token }}", notify-slack: "{{ vault_slack_url }}"}
# For a heartbeat, give each host the URL of a monitor of its own. One that they share stays quiet while any of them lives.
#   stagger_secrets: {notify-heartbeat-file: "{{ vault_heartbeat_urls[inventory_hostname] }}"}
stagger_secrets: {}
# How the paths of those files begin. Each further agent of a host needs its own, such as /etc/stagger/juno-1.
stagger_secrets_prefix: /etc/stagger/

# The options of `stagger upgrade prepare`: name, and file (on the controller, or a URL) or image; checksum and height if needed.
#   stagger_upgrade: {name: v22, file: files/gaiad, checksum: "sha256:HEX"}
stagger_upgrade: {}

# The options of `stagger reboot` for a patch: to, and file (on the controller, or a URL); checksum, reason or now if needed.
# The role waits for each host's trial, for at most `timeout` seconds (7200). The request stays active after that.
#   stagger_patch: {to: v21.0.1, file: files/gaiad, reason: "CVE-2027-1234"}
stagger_patch: {}

# How many seconds an agent has to answer after its start, and a node that it takes over to be in sync again; as many for a validator to connect to it.
stagger_patience: 600
