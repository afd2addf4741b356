#!/usr/bin/env bash
# unpack-newer-server.sh FOLDER: downloads the nats-server of Debian 13 (trixie) to FOLDER/nats-server.
#
# Debian 12 has version 2.9.10, which lacks `handshake_first`. This script needs Debian's apt and keyring, but not root.
# It installs nothing, and leaves the machine's package lists alone.
set -euo pipefail
folder=${1:?usage: unpack-newer-server.sh FOLDER}
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT

mkdir -p "$state"/{lists,cache/archives}/partial
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
echo "deb [signed-by=$keyring] http://deb.debian.org/debian trixie main" >"$state/trixie.list"
cat >"$state/apt.conf" <<END
Dir::Etc::SourceList "$state/trixie.list";
Dir::Etc::SourceParts "-";
Dir::State::Lists "$state/lists";
Dir::Cache "$state/cache";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Sandbox::User "$(id -un)";
END

(
  cd "$state"
  apt-get -qq -c apt.conf --error-on=any update
  apt-get -qq -c apt.conf download nats-server
  dpkg-deb --extract nats-server_*.deb package
)
install -D "$state"/package/usr/*bin/nats-server "$folder/nats-server"
"$folder/nats-server" --version
