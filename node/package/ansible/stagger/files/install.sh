# sh install.sh PACKAGE install|check
#
# Installs the .deb or .tar.gz unless its program is the installed one; two builds can have the same version. It writes "differs" to
# standard error if it is not. Standard output is the path of the installed program. PACKAGE can be empty.
set -eu
package=$1 mode=$2

is_installed() {
    case $package in
    *.deb)
        [ "$(dpkg-query -W -f '${db:Status-Status}' stagger)" = installed ] &&
            dpkg-deb --fsys-tarfile "$package" | tar -xO ./usr/bin/stagger | cmp -s - /usr/bin/stagger
        ;;
    *) tar -xzOf "$package" --wildcards '*/usr/local/bin/stagger' | cmp -s - /usr/local/bin/stagger ;;
    esac
}

install_deb() {
    DEBIAN_FRONTEND=noninteractive apt-get install -y --reinstall -o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=300 "$package"
}

install_archive() {
    folder=$(mktemp -d)
    trap 'rm -r "$folder"' EXIT
    tar -xzf "$package" -C "$folder" --strip-components=1
    sh "$folder/install.sh"
}

if [ "$package" ] && ! is_installed 2>/dev/null </dev/null; then
    echo differs >&2
    case $mode:$package in
    install:*.deb) install_deb || { apt-get update && install_deb; } ;;
    install:*) install_archive ;;
    esac >&2 </dev/null
fi
PATH=/usr/local/bin:/usr/bin command -v stagger || [ "$package" ] || {
    echo "stagger is not installed on this host: set stagger_package" >&2
    exit 1
}
