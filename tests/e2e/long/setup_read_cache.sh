#!/usr/bin/env bash
# setup turns the read cache on once the data directory is on an SSD and the library has a hard disk, and only once.
. "$(dirname "$0")/../nas_lib.sh"

set_type() { # TYPE DIRECTORY...
    nas setfattr -n user.vstack.disk -v "$@"
}
has_no_cache() {
    nas_setup
    says 'nothing was changed'
    equal "the cache $1" "$(nas_status '.disk_cache | tostring')" null
}

for name in a b c; do new_disk $name; done
nas_install nas
nas_setup --disk=/dev/disk/by-id/{a,b,c} --user anna --password-file /case/password --alert-url-file /case/url
data=$(nas_status .data)
set_type ssd "$data" /mnt/disk{1..3}
has_no_cache "without a hard disk"
set_type hdd "$data" /mnt/disk2
has_no_cache "without an SSD"

set_type ssd "$data"
nas_setup
equal "the cache" "$(nas_status .disk_cache.path)" "$data/read-cache"
nas test -d "$data/read-cache/probes"
at_most "its size" "$(nas_status .disk_cache.bytes_max)" $(($(nas df -B1 --output=avail "$data" | tail -1) / 5))

nas sed -i 's/ --cache-dir [^ ]* --cache-size [0-9]*G//' /etc/vstack/mount.conf
nas systemctl restart vstackfs
has_no_cache "that the user has removed"
