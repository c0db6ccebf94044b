# sh prepare.sh RECORD REQUEST fine|lacking check|prepare PYTHON COMMAND...
#
# Runs the command, `stagger upgrade prepare --json`, which installs its binary again each time. It is left out, and nothing is printed, if
# RECORD shows that this request was carried out, the binary is still the same, and the agent lacks nothing.
set -eu
record=$1 request=$2 agent=$3 mode=$4 python=$5
shift 5

is_binary_unchanged() {
    [ "$(wc -l <"$record")" -eq 1 ] || tail -n 1 "$record" | timeout 300 sha256sum --check --status
}

if [ "$agent" = fine ] && [ -f "$record" ] && [ "$(head -n 1 "$record")" = "$request" ] && is_binary_unchanged 2>/dev/null; then
    exit 0
fi
echo differs
[ "$mode" = prepare ] || exit 0
rm -f "$record"
said=$("$@" </dev/null)
printf '%s\n' "$said" | "$python" -c '
import json, sys
result = json.load(sys.stdin)
print(sys.argv[1])
if result["sha256"]:
    print(result["sha256"] + "  " + result["path"])' "$request" >"$record"
