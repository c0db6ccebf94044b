/* The table of all settings. A new setting needs only a row here.
 *
 * The file is included twice, with different definitions of SETTING(): settings.h makes the enum
 * from it, and settings.c the rows. The macro of each kind holds what all settings of that kind
 * share. */
#ifndef STAGGER_NODE_SETTINGS_TABLE_H
#define STAGGER_NODE_SETTINGS_TABLE_H

#define IS_TEXT(name, section, key, flag, fallback, min, max, argument, help)                      \
    SETTING(name, section, key, flag, SETTING_IS_TEXT, fallback, min, max, NULL, argument, help)
#define IS_WHOLE(name, section, key, flag, fallback, min, max, help)                               \
    SETTING(name, section, key, flag, SETTING_IS_WHOLE, fallback, min, max, NULL, "N", help)
#define IS_DURATION(name, section, key, flag, fallback, min, max, help)                            \
    SETTING(name, section, key, flag, SETTING_IS_DURATION, fallback, min, max, NULL, "TIME", help)
#define IS_BOOL(name, section, key, flag, fallback, help)                                          \
    SETTING(name, section, key, flag, SETTING_IS_BOOL, fallback, 0, 0, NULL, OPTION_BOOL, help)
#define IS_CHOICE(name, section, key, flag, fallback, choices, argument, help)                     \
    SETTING(name, section, key, flag, SETTING_IS_CHOICE, fallback, 0, 0, choices, argument, help)
#define IS_PATH(name, section, key, flag, fallback, argument, help)                                \
    SETTING(name, section, key, flag, SETTING_IS_PATH, fallback, 0, 0, NULL, argument, help)
#define IS_URL(name, section, key, flag, fallback, help)                                           \
    SETTING(name, section, key, flag, SETTING_IS_URL, fallback, 0, 0, NULL, "URL", help)
#define IS_SECRET(name, section, key, flag, max, argument, help)                                   \
    SETTING(name, section, key, flag, SETTING_IS_SECRET, NULL, 0, max, NULL, argument, help)
#define IS_COMMAND(name, section, key, flag, fallback, help)                                       \
    SETTING(name, section, key, flag, SETTING_IS_COMMAND, fallback, 1, 800, NULL, "COMMAND", help)

#endif

/* [chain] */
IS_CHOICE(CHAIN_KIND, "chain", "kind", "chain", "kira", chain_names, "KIND",
          "the kind of chain; if it is not set, commands such as `stagger chain` ask the node, "
          "and so does the agent at its start")
IS_TEXT(CHAIN_ID, "chain", "id", "chain-id", NULL, 1, 50, "ID",
        "the chain id that the nodes must have; by default the one that they report")
IS_URL(CHAIN_NODE, "chain", "node", "node", "http://127.0.0.1:26657", "RPC of your own node")
SETTING(CHAIN_OTHERS, "chain", "others", "others", SETTING_IS_URLS, NULL, 0, SETTINGS_LIST_MAX,
        NULL, "URLS",
        "RPC of other nodes, which are witnesses of a spare and a fallback; or `none` if you will "
        "yourself stop any spare before `unpause`")
IS_PATH(CHAIN_CA_FILE, "chain", "ca_file", "ca-file", NULL, "FILE",
        "certificates to trust for https; downloads also trust the system's")
IS_TEXT(CHAIN_PREFIX, "chain", "prefix", "prefix", NULL, 1, 32, "TEXT",
        "prefix of account addresses; by default the chain's")
IS_TEXT(CHAIN_DENOM, "chain", "denom", "denom", NULL, 3, 128, "TEXT",
        "KIRA: denomination of fees; default ukex")
IS_DURATION(CHAIN_TIMEOUT, "chain", "timeout", "timeout", "10s", 100, 300000,
            "how long to wait for an answer of a node")
IS_WHOLE(CHAIN_IN_FLIGHT, "chain", "in_flight", "in-flight", "16", 1, 64,
         "how many requests to send at the same time")
/* enum settings_role */
IS_CHOICE(CHAIN_VALIDATOR, "chain", "validator", "validator", "auto", roles, "WHETHER",
          "whether the node is a validator; no for a sentry, an RPC node or a spare")

/* [account] */
IS_TEXT(ACCOUNT_KEY, "account", "key", "key", NULL, 1, 32, "NAME", "name of the key that signs")
IS_PATH(ACCOUNT_KEYS_DIR, "account", "keys_dir", "keys-dir", NULL, "DIR", "folder of the keys")
IS_PATH(ACCOUNT_KEY_FILE, "account", "key_file", "key-file", NULL, "FILE",
        "raw private key, 64 hex digits, readable only by you")
IS_COMMAND(ACCOUNT_SIGNER, "account", "signer", "signer", NULL,
           "an external command that signs transactions, so that the key stays outside of "
           "stagger")
IS_DURATION(ACCOUNT_SIGNER_TIMEOUT, "account", "signer_timeout", "signer-timeout", "30s", 100,
            600000, "how long to wait for the signer")
IS_PATH(ACCOUNT_PASSPHRASE_FILE, "account", "passphrase_file", "passphrase-file", NULL, "FILE",
        "file whose first line is the passphrase of the key")
IS_WHOLE(ACCOUNT_PASSPHRASE_FD, "account", "passphrase_fd", "passphrase-fd", NULL, 0, 65535,
         "open file descriptor whose first line is the passphrase")

/* [charter]: what is unset follows charter_default() */
IS_WHOLE(CHARTER_MIN_VALIDATORS, "charter", "min_validators", "min-validators", NULL, 1, 16384,
         "KIRA and DCL: how many active validators the network needs; default the chain's on "
         "KIRA, and 1 on DCL")
IS_WHOLE(CHARTER_EPOCH_BLOCKS, "charter", "epoch_blocks", "epoch-blocks", NULL, 2, 120,
         "KIRA and DCL: how many blocks an epoch has (W); default 3")
IS_WHOLE(CHARTER_LIVE_BLOCKS, "charter", "live_blocks", "live-blocks", NULL, 1, 10,
         "a validator counts as live if it has signed one of this many latest blocks (k); "
         "default 3")
IS_WHOLE(CHARTER_ROUND_BLOCKS, "charter", "round_blocks", "round-blocks", NULL, 40, 2398,
         "KIRA and DCL: how many blocks a round has (L); default 1200")
IS_WHOLE(CHARTER_JOINS_MAX, "charter", "joins_max", "joins-max", NULL, 3, 20,
         "KIRA and DCL: how often one validator can join the queue in a round (J); default 8")
IS_WHOLE(CHARTER_REFERENCE_BLOCKS, "charter", "reference_blocks", "reference-blocks", NULL, 80,
         UINT64_C(1) << 40,
         "KIRA and DCL: how many past blocks are used to find the network's reference size "
         "(M); default 7200, more if blocks are faster than 6s")
SETTING(CHARTER_PHI, "charter", "phi", "phi", SETTING_IS_FRACTION, NULL, 2, 3, NULL, "FRACTION",
        "KIRA and DCL: the part of the network that must stay live; default 2/3")
IS_WHOLE(CHARTER_RESERVE, "charter", "reserve", "reserve", NULL, 0, 16384,
         "how many validators can fail suddenly without breaking the floor (r); default one in "
         "25. On chains other than KIRA and DCL, 0 turns the reserve off, and other numbers "
         "have no effect")
/* enum draw_order */
IS_CHOICE(CHARTER_ORDER, "charter", "order", "order", "long-first", orders, "ORDER",
          "KIRA and DCL: who comes first in the queue; long-first prefers validators that "
          "expect a long downtime")
SETTING(CHARTER_RAMP, "charter", "ramp", "ramp", SETTING_IS_PAIR, NULL, 0, 16384, NULL, "A,B",
        "KIRA and DCL: start slowly, and allow A turns at first, and B more for each "
        "validator that has returned; default off")
IS_WHOLE(CHARTER_SETTLE_BLOCKS, "charter", "settle_blocks", "settle-blocks", NULL, 1, 100,
         "KIRA and DCL: a turn is complete after this many blocks, counted from the "
         "validator's first signature (m); default 3")
IS_DURATION(CHARTER_BLOCK_TIME, "charter", "block_time", "block-time", "6s", 50, 3600000,
            "the usual time between blocks; the default of charter.reference_blocks depends on "
            "it")

/* [tx] */
IS_WHOLE(TX_GAS, "tx", "gas", "gas", "200000", 1, INT64_MAX, "KIRA and DCL: gas limit")
SETTING(TX_FEE, "tx", "fee", "fee", SETTING_IS_COIN, NULL, 0, UINT64_MAX, NULL, "COIN",
        "KIRA: the fee for `stagger tx`; default what the chain asks for now, which is what "
        "the agent always pays")
/* timeout_height = latest height + this */
IS_WHOLE(TX_TIMEOUT_BLOCKS, "tx", "timeout_blocks", "timeout-blocks", "20", 1, 100000,
         "how many blocks a transaction of `stagger tx` can wait before it expires; the agent "
         "does not use this")
IS_DURATION(TX_WAIT_MAX, "tx", "wait_max", "wait-max", "10m", 1000, 86400000,
            "how long `stagger tx --wait` waits at most; if this is not set, it also gives up "
            "after 2 minutes without a block")

/* [agent] */
IS_PATH(AGENT_DIR, "agent", "dir", "dir", "./stagger", "DIR",
        "folder of the agent's files: journal, gossip keys, socket; with a configuration "
        "NAME.conf, the folder NAME.agent next to it replaces the default")
IS_PATH(AGENT_CONTROL, "agent", "control", "control", NULL, "FILE",
        "socket for commands to the agent; default `control` in agent.dir")
IS_DURATION(AGENT_EXPECTED, "agent", "expected", "expected", "5m", 1000, 14400000,
            "how long you expect the node to be down in a turn")
/* enum coord_level */
IS_CHOICE(AGENT_LOG, "agent", "log", "log", "info", levels, "LEVEL",
          "the least important lines that are still printed")
/* node/agent/host.h */
IS_PATH(AGENT_REBOOT_REQUIRED, "agent", "reboot_required", "reboot-required", NULL, "FILE",
        "reboot this host in a turn when this file exists, such as /run/reboot-required")
IS_COMMAND(AGENT_REBOOT_COMMAND, "agent", "reboot_command", "reboot-command", "systemctl reboot",
           "the command that reboots this host")

/* [limits]: struct coord_policy */
IS_WHOLE(LIMITS_FLOOR, "limits", "floor", "floor", "0", 0, 16384,
         "your own floor: how many validators must stay live; 0 sets no floor")
IS_WHOLE(LIMITS_MAX_OFFLINE, "limits", "max_offline", "max-offline", "0", 0, 16384,
         "your own limit for how many validators can be out at once; 0 sets no limit")
SETTING(LIMITS_FREEZE, "limits", "freeze", "freeze", SETTING_IS_WHOLE, NULL, 0, 16384, NULL, "Z",
        "KIRA and DCL: start no turns while this many validators are overdue; 0 turns this "
        "off; default one in 20 validators, at least 2")
IS_DURATION(LIMITS_WINDOW_MARGIN, "limits", "window_margin", "window-margin", "10m", 0, 86400000,
            "start a turn only if it is expected to end this long before an upgrade")
IS_WHOLE(LIMITS_DOMAIN_MAX, "limits", "domain_max", "domain-max", "0", 0, 16384,
         "KIRA and DCL: how many validators of this failure domain (gossip.domain) can be out "
         "at once; 0 sets no limit")
IS_WHOLE(LIMITS_FAILURES_MAX, "limits", "failures_max", "failures-max", "0", 0, 16384,
         "KIRA and DCL: start no turns if other agents report this many failed turns; 0 turns "
         "this off")
/* limits_policy() reads them */
IS_TEXT(LIMITS_HOURS, "limits", "hours", "hours", NULL, 1, 40, "FROM-TO",
        "maintenance hours in UTC, such as 22:00-04:00; default always")
IS_WHOLE(LIMITS_ATTEMPTS, "limits", "attempts", "attempts", "3", 1, 100,
         "how often a step of a patch can fail, or its new version can exit, before the old "
         "version is restored")
IS_DURATION(LIMITS_RETRY, "limits", "retry", "retry", "30s", 100, 3600000,
            "how long to wait before a failed step or a refused transaction is tried again")
IS_DURATION(LIMITS_TRIAL, "limits", "trial", "trial", "10m", 1000, 86400000,
            "how long a new version can make no progress before it counts as failed; after a "
            "patch, the old version is then restored")
/* node/notify/alerts.h */
IS_URL(LIMITS_PROMETHEUS, "limits", "prometheus", "prometheus", NULL,
       "a Prometheus such as http://127.0.0.1:9090: no turn starts while an alert is firing there")
IS_URL(
    LIMITS_ALERTMANAGER, "limits", "alertmanager", "alertmanager", NULL,
    "an Alertmanager to ask instead of Prometheus; silenced alerts do not count, nor those that a "
    "?filter= in its URL leaves out")
IS_TEXT(LIMITS_ALERTS, "limits", "alerts", "alerts", NULL, 1, 400, "PATTERN",
        "which alerts prevent a turn: a regular expression for their names, such as "
        "^Node|DiskFull; !Watchdog means all except Watchdog; default all")
IS_CHOICE(LIMITS_PROMETHEUS_AWAY, "limits", "prometheus_away", "prometheus-away", "wait", aways,
          "WHAT",
          "what to do while Prometheus or Alertmanager is unreachable: wait, or start turns")

/* [group]: coord/GROUP.md. It is the same on all hosts of the group. */
SETTING(GROUP_MEMBERS, "group", "members", "group-members", SETTING_IS_URLS, NULL, 0,
        SETTINGS_LIST_MAX, NULL, "URLS",
        "RPC of your nodes that must not go down together, including this one; the same on all "
        "of them")
SETTING(GROUP_VALIDATORS, "group", "validators", "group-validators", SETTING_IS_URLS, NULL, 0,
        SETTINGS_LIST_MAX, NULL, "URLS",
        "which members of the group are validators; a member that shows voting power counts "
        "even if it is not listed")
IS_WHOLE(GROUP_KEEP, "group", "keep", "group-keep", "1", 1, SETTINGS_LIST_MAX,
         "how many other members must be healthy before this node is stopped")
IS_DURATION(GROUP_SLOT, "group", "slot", "group-slot", "3m", 10000, 86400000,
            "the members get time slots of this length, one after another; a member can begin "
            "to stop its node in the first third of its slot")
IS_DURATION(GROUP_TRIAL, "group", "trial", "group-trial", "5m", 1000, 86400000,
            "how long a member that was down has to stay in sync before it counts again")

/* [gossip] */
SETTING(GOSSIP_LISTEN, "gossip", "listen", "listen", SETTING_IS_ENDPOINT, NULL, 0, 0, NULL,
        "ENDPOINT",
        "KIRA and DCL: where other agents reach this one: tcp://0.0.0.0:26670; default "
        "nowhere")
SETTING(GOSSIP_ADVERTISE, "gossip", "advertise", "advertise", SETTING_IS_ENDPOINTS, NULL, 0,
        RECORD_ENDPOINTS_MAX, NULL, "ENDPOINTS",
        "KIRA and DCL: the address that others should use: tcp://host:port, at most two")
SETTING(GOSSIP_SEEDS, "gossip", "seeds", "seeds", SETTING_IS_SEEDS, NULL, 0, SETTINGS_LIST_MAX,
        NULL, "SEEDS", "KIRA and DCL: the first agents to connect to: KEY@tcp://host:port, ...")
SETTING(GOSSIP_PROXY, "gossip", "proxy", "proxy", SETTING_IS_ADDRESS, NULL, 0, 0, NULL, "HOST:PORT",
        "KIRA and DCL: SOCKS5 proxy for outgoing gossip connections")
IS_TEXT(GOSSIP_DOMAIN, "gossip", "domain", "domain", NULL, 1, 32, "NAME",
        "KIRA and DCL: failure domain, such as a data centre: validators that share it fail "
        "together")
IS_BOOL(GOSSIP_OFF, "gossip", "off", "no-gossip", "no",
        "do not use gossip, which only the agents of validators on KIRA and DCL use")

/* [runtime]. The sections of the drivers follow, up to [hooks]; `stagger setup` takes that range as
 * the settings of the node. */
IS_CHOICE(RUNTIME_DRIVER, "runtime", "driver", "runtime", "none", runtimes, "DRIVER",
          "what runs the node")
IS_BOOL(RUNTIME_SIGNS_ON, "runtime", "signs_on", "signs-on", "no",
        "other nodes sign for this validator while this node is down, as with horcrux; on a "
        "chain without a pause, the node then does not wait for a permit")

/* [process] */
IS_PATH(PROCESS_HOME, "process", "home", "process-home", NULL, "DIR",
        "home of the node on this host (DAEMON_HOME), with cosmovisor's folders in it; "
        "every driver needs it for upgrades that halt the chain")
IS_TEXT(PROCESS_NAME, "process", "name", "process-name", NULL, 1, 64, "NAME",
        "file name of the node's binary (DAEMON_NAME)")
SETTING(PROCESS_ARGS, "process", "args", "process-args", SETTING_IS_COMMAND, "start", 1, 800, NULL,
        "WORDS",
        "the arguments with which the node is started; only the driver `process` starts it "
        "with these")
IS_DURATION(PROCESS_GRACE, "process", "grace", "process-grace", "30s", 0, 600000,
            "with the driver `process`, how long the node and its children have between SIGTERM "
            "and SIGKILL; $DAEMON_SHUTDOWN_GRACE also sets it")
IS_DURATION(PROCESS_RESTART, "process", "restart", "process-restart", "1s", 10, 600000,
            "with the driver `process`, the pause before a node that has exited is started again; "
            "doubles up to a minute")
/* enum on_stop of the driver */
IS_CHOICE(PROCESS_ON_STOP, "process", "on_stop", "process-on-stop", "leave", on_stops, "WHAT",
          "with the driver `process`, what to do with the node when the agent is stopped")
/* If these three are not set, cosmovisor's variables apply: UNSAFE_SKIP_BACKUP and DAEMON_... */
IS_WHOLE(PROCESS_BACKUPS, "process", "backups", "process-backups", "2", 0, 100,
         "how many backups of the node's data to keep; 0: make none")
IS_BOOL(PROCESS_DOWNLOAD, "process", "download", "process-download", "no",
        "download the binary or image that an upgrade plan specifies; if neither this nor "
        "$DAEMON_ALLOW_DOWNLOAD_BINARIES is set, the agent downloads on KIRA and not on other "
        "chains")
IS_PATH(PROCESS_BACKUP_DIR, "process", "backup_dir", "process-backup-dir", NULL, "DIR",
        "folder of the backups; default $DAEMON_DATA_BACKUP_DIR, else next to the data")
IS_PATH(PROCESS_LOG, "process", "log", "process-log", NULL, "FILE",
        "the node's log file, if the log is not in the journal, in Docker or with the agent")
IS_CHOICE(PROCESS_USER, "process", "user", "process-user", "auto", node_users, "WHO",
          "if the agent runs as root, the user that works in the node's home and runs the "
          "node; `owner` is the home's owner, and `auto` chooses root only if the node's unit "
          "or process runs as root")

/* [upgrade] */
IS_CHOICE(UPGRADE_MODE, "upgrade", "mode", "upgrade-mode", "ask", upgrade_modes, "MODE",
          "KIRA: whether the agent takes the node through the chain's upgrades; ask waits for "
          "`stagger upgrade go`, auto does not wait, and off leaves them to you. On every "
          "chain, auto tries a plan's binary without a sandbox")
IS_BOOL(UPGRADE_AT_HEIGHT, "upgrade", "at_height", "upgrade-at-height", "no",
        "install the new version at the height of an upgrade; if this is not set, the "
        "driver `process` does so and the others do not")
/* node/binary/resource.h */
IS_TEXT(UPGRADE_RESOURCES, "upgrade", "resources", "upgrade-resources", NULL, 1, 800, "LIST",
        "KIRA: what to do with each resource of an upgrade plan, such as `sekai-node: "
        "program, explorer: ignored`")
IS_TEXT(UPGRADE_CHECKSUM, "upgrade", "checksum", "upgrade-checksum", NULL, 1, 140, "SUM",
        "KIRA: checksum of the binary if a plan has none: sha256:HEX, or none to accept what "
        "comes over https")
IS_COMMAND(UPGRADE_BUILD, "upgrade", "build", "upgrade-build", NULL,
           "builds the binary if a plan specifies source code, such as `make install`, or "
           "`docker build` for an image; by default source code is refused")
IS_BOOL(UPGRADE_QUIET, "upgrade", "quiet", "upgrade-quiet", "yes",
        "KIRA: let the node accept no transactions while a new chain can still be rolled "
        "back; this needs another restart")

/* [docker] */
IS_PATH(DOCKER_SOCKET, "docker", "socket", "docker-socket", "/var/run/docker.sock", "FILE",
        "socket of the Docker Engine")
IS_TEXT(DOCKER_CONTAINER, "docker", "container", "docker-container", NULL, 1, 128, "NAME",
        "the node's container")
IS_DURATION(DOCKER_GRACE, "docker", "grace", "docker-grace", "30s", 0, 600000,
            "how long to wait between the container's stop signal and SIGKILL; if this is not "
            "set, a longer stop timeout of the container counts")
IS_TEXT(DOCKER_UPGRADES, "docker", "upgrades", "docker-upgrades", "upgrade", 1, 120, "REPOSITORY",
        "name of the images for upgrades; the tag is the name of the plan")
IS_TEXT(DOCKER_PROGRAM, "docker", "program", "docker-program", NULL, 1, 199, "FILE",
        "the node's binary in its image, if a script starts it")
IS_COMMAND(DOCKER_START, "docker", "start", "docker-start", NULL,
           "starts the node if its container does not do that itself, such as `/scaller "
           "start`; by default the last start is repeated, if that command does nothing else")

/* [systemd] */
IS_TEXT(SYSTEMD_UNIT, "systemd", "unit", "systemd-unit", NULL, 1, 255, "UNIT", "the node's unit")
IS_TEXT(SYSTEMD_BUS, "systemd", "bus", "systemd-bus", NULL, 1, 255, "ADDRESS",
        "D-Bus address of systemd; by default the system bus")
IS_COMMAND(SYSTEMD_REINIT, "systemd", "reinit", "systemd-reinit", NULL,
           "installs the new version while the unit is stopped; default none")
IS_COMMAND(SYSTEMD_PROGRAM, "systemd", "program", "systemd-program", NULL,
           "runs the binary that systemd.reinit would install, with the arguments that the "
           "agent adds; the agent uses it to try the binary before an upgrade")

/* [command] */
IS_COMMAND(COMMAND_STOP, "command", "stop", "command-stop", NULL, "stops the node")
IS_COMMAND(COMMAND_REINIT, "command", "reinit", "command-reinit", NULL, "installs the new version")
IS_COMMAND(COMMAND_START, "command", "start", "command-start", NULL, "starts the node")
IS_COMMAND(COMMAND_RESTORE, "command", "restore", "command-restore", NULL,
           "restores the old version; default none")
IS_COMMAND(COMMAND_PROGRAM, "command", "program", "command-program", NULL,
           "runs the node's binary on the node's host, with the arguments that the agent adds; "
           "upgrades use it")
IS_COMMAND(COMMAND_HEALTH, "command", "health", "command-health", NULL,
           "exits with status 0 if the node is running; by default the agent asks the node's "
           "RPC")
IS_BOOL(COMMAND_REBOOTS_HOST, "command", "reboots_host", "command-reboots-host", "no",
        "whether command.reinit reboots this host")

/* [hooks] */
IS_COMMAND(HOOKS_PRE_STOP, "hooks", "pre_stop", "pre-stop", NULL, "runs before the node is stopped")
IS_COMMAND(HOOKS_POST_STOP, "hooks", "post_stop", "post-stop", NULL,
           "runs after the node is stopped")
IS_COMMAND(HOOKS_PRE_EXPORT, "hooks", "pre_export", "pre-export", NULL,
           "KIRA: runs before an upgrade creates the new data and genesis from the halted chain")
IS_COMMAND(HOOKS_POST_EXPORT, "hooks", "post_export", "post-export", NULL,
           "KIRA: runs after an upgrade has created the new data and genesis")
IS_COMMAND(HOOKS_PRE_REINIT, "hooks", "pre_reinit", "pre-reinit", NULL,
           "runs before the new version is installed")
IS_COMMAND(HOOKS_POST_REINIT, "hooks", "post_reinit", "post-reinit", NULL,
           "runs after the new version is installed")
IS_COMMAND(HOOKS_PRE_START, "hooks", "pre_start", "pre-start", NULL,
           "runs before the node is started")
IS_COMMAND(HOOKS_POST_START, "hooks", "post_start", "post-start", NULL,
           "runs after the node is started")
IS_DURATION(HOOKS_TIMEOUT, "hooks", "timeout", "hooks-timeout", "10m", 100, 86400000,
            "how long a hook or a command of the driver can take")

/* [notify]: node/notify/receiver.h */
IS_SECRET(NOTIFY_WEBHOOK, "notify", "webhook", "notify-webhook", SECRET_URL, "URL",
          "receives each message as JSON")
IS_SECRET(NOTIFY_WEBHOOK_SECRET, "notify", "webhook_secret", "notify-webhook-secret", 0, "FILE",
          "the secret with which messages to the webhook are signed")
IS_SECRET(NOTIFY_SLACK, "notify", "slack", "notify-slack", SECRET_URL, "URL",
          "an incoming webhook of Slack")
IS_SECRET(NOTIFY_DISCORD, "notify", "discord", "notify-discord", SECRET_URL, "URL",
          "a webhook of Discord")
IS_URL(NOTIFY_MATRIX, "notify", "matrix", "notify-matrix", NULL, "a homeserver of Matrix")
IS_TEXT(NOTIFY_MATRIX_ROOM, "notify", "matrix_room", "notify-matrix-room", NULL, 2, 255, "ID",
        "the Matrix room, such as !abc:example.org")
IS_SECRET(NOTIFY_MATRIX_TOKEN, "notify", "matrix_token", "notify-matrix-token", 0, "FILE",
          "the access token of the Matrix account that writes to the room")
IS_SECRET(NOTIFY_TELEGRAM, "notify", "telegram", "notify-telegram", 0, "FILE",
          "the token of a Telegram bot")
IS_TEXT(NOTIFY_TELEGRAM_CHAT, "notify", "telegram_chat", "notify-telegram-chat", NULL, 1, 64, "ID",
        "the Telegram chat that the bot writes to, such as -1001234567890")
IS_URL(NOTIFY_TELEGRAM_URL, "notify", "telegram_url", "notify-telegram-url",
       "https://api.telegram.org", "the server of Telegram's API")
IS_SECRET(NOTIFY_PAGERDUTY, "notify", "pagerduty", "notify-pagerduty", 0, "FILE",
          "the integration key of a PagerDuty service (Events API v2)")
IS_URL(NOTIFY_PAGERDUTY_URL, "notify", "pagerduty_url", "notify-pagerduty-url",
       "https://events.pagerduty.com/v2/enqueue",
       "where PagerDuty's events go; in the EU use "
       "https://events.eu.pagerduty.com/v2/enqueue")
IS_COMMAND(NOTIFY_COMMAND, "notify", "command", "notify-command", NULL,
           "runs for each message, and gets the message in environment variables")
IS_TEXT(NOTIFY_RULES, "notify", "rules", "notify-rules", NULL, 1, 800, "LIST",
        "which alerts go to which receivers, such as `frozen: slack pagerduty, vote: none`; "
        "by default every alert goes to every receiver")
IS_TEXT(NOTIFY_QUIET, "notify", "quiet", "notify-quiet", NULL, 1, 40, "FROM-TO",
        "hours in UTC, such as 22:00-07:00, in which only urgent alerts are sent; the others wait")
IS_TEXT(NOTIFY_URGENT, "notify", "urgent", "notify-urgent",
        "failed away halted digest node signing network", 1, 200, "KINDS",
        "the kinds of alert that are urgent; unless this is set, all errors are urgent too")
IS_SECRET(NOTIFY_HEARTBEAT_FILE, "notify", "heartbeat_file", "notify-heartbeat-file", SECRET_URL,
          "URL",
          "a URL of Healthchecks or Uptime Kuma that the agent requests once a minute, so that "
          "you hear of a dead agent")
IS_PATH(NOTIFY_CA_FILE, "notify", "ca_file", "notify-ca-file", NULL, "FILE",
        "certificates to trust for the receivers of alerts, instead of the system's")

/* [web] */
SETTING(WEB_LISTEN, "web", "listen", "web-listen", SETTING_IS_ADDRESS, NULL, 0, 0, NULL, "ADDRESS",
        "where the agent serves its page, metrics and health, such as 127.0.0.1:26680; default "
        "nowhere")
IS_PATH(WEB_TOKEN_FILE, "web", "token_file", "web-token-file", NULL, "FILE",
        "file whose first line is the password for the page; needed unless web.listen is a "
        "loopback address")
/* node/agent/host.c */
IS_TEXT(WEB_FLEET_LOCK, "web", "fleet_lock", "web-fleet-lock", NULL, 1, 99, "WHO",
        "who can ask at web.listen for a turn to reboot this host, with the FleetLock "
        "protocol; `local` (anyone on this host) or the id of a client; default no one")

#undef SETTING
