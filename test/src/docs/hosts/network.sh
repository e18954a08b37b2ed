# Sourced as root in a private network, mount and process namespace. A host is a network namespace on one bridge, with
# its own copy-on-write /etc, /opt, /root, /usr/local, /var and /mnt, so nothing that a guide does reaches this machine.
# Usage: . network.sh CHECKOUT NODE VERSION || exit

# The user `quorate` may be unable to enter the folders of the checkout and of Node.js, so both are mounted here.
mount -t tmpfs -o mode=755 tmpfs /run && mkdir -p /run/{checkout,bin,shared,download,hosts} &&
  mount --bind "$1" /run/checkout && touch /run/bin/node && mount --bind "$2" /run/bin/node &&
  ip link add name lan type bridge && ip link set lan up || return
for tool in systemctl journalctl scp; do ln -s /run/checkout/test/src/docs/hosts/$tool /run/bin/; done

# Stands in for the release archive, which takes minutes to build. test/package/release.test.mjs tests the real one.
(
  cd /run/download && folder=quorate-v$3-linux-amd64 && mkdir -p $folder/{bin,deploy} &&
    cp /run/checkout/deploy/quorate.service $folder/deploy/ || exit
  for command in etcd etcdctl etcdutl; do
    ln -s /run/checkout/bin/$command $folder/ && ln -s ../$command $folder/bin/
  done
  tar -czf $folder.tar.gz $folder && rm -r $folder && sha256sum $folder.tar.gz >SHA256SUMS
) || return

# add_host NAME ADDRESS
add_host() {
  local files=/run/hosts/$1
  mkdir $files && ln -s $1 /run/hosts/$2 && touch $files/{variables,journal} && mkfifo $files/ready || return
  (unshare --net --mount sh -ec '
    trap "echo >$0/ready" EXIT
    for path in /etc /opt /root /usr/local /var /mnt; do
      mkdir -p $0/upper$path $0/work$path
      mount -t overlay overlay -o lowerdir=$path,upperdir=$0/upper$path,workdir=$0/work$path $path
    done
    chmod 700 /root; mkdir -p /mnt/archive; mount --bind /run/shared /mnt/archive
    echo 127.0.0.1 localhost >/etc/hosts
    echo $$ >$0/ready; exec sleep infinity' $files &)
  read -r pid <$files/ready && [ -n "$pid" ] && echo $pid >$files/pid &&
    ip link add name $1 type veth peer name eth0 netns $pid && ip link set $1 master lan up &&
    on $1 "ip link set lo up; ip link set eth0 up; ip address add $2/24 dev eth0"
}

# on NAME COMMAND: runs a command on a host, with the variables that earlier commands have set there.
on() {
  local files=/run/hosts/$1
  nsenter --target "$(cat $files/pid)" --net --mount env -i HOME=/root HOST_FILES=$files \
    PATH=/run/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin bash -c '
      cd; set -a; . $HOST_FILES/variables; eval "$1"; set -- $?
      export -p >$HOST_FILES/variables; exit $1' - "$2" </dev/null
}
