# The subdirectories of the production code, from top to bottom. A file may include from its own and from those
# below it. Each becomes an archive, linked in this order. ARCHITECTURE.md describes their groups.

# The vstackfs program: the table of commands, and one file per command
ROOMS += fs/admin/commands

# The processes of a mount: its command line, the supervisor, the worker and the watchdog
ROOMS += fs/daemon

# The processes of the web application: the server in its sandbox, and its helper outside
ROOMS += fs/web/process

# vstackfs recover: its plan, its driver, and the steps for a library, a local cluster and a cluster of machines
ROOMS += fs/admin/recover

# A local cluster, as vstackfs up runs it: its daemons, members and certificates
ROOMS += fs/admin/up

# The machines of a cluster: setup and join, their list, the agent that follows it, and the commands that change it
ROOMS += fs/admin/machines

# The setup of a single machine: its questions, its plan, and a step for each part
ROOMS += fs/admin/standalone

# People: their Unix accounts and Samba shares, which follow from the grants of folders
ROOMS += fs/admin/people

# The machine's physical disks: listing them, looking into, erasing and formatting them, and mounting them
ROOMS += fs/admin/disks

# The host's configuration files, systemd units and programs
ROOMS += fs/admin/host

# vstackfs mirror: its runs, its record in the library, and the checks of its copies
ROOMS += fs/admin/mirror

# The copy engine of import, export, mirror and restore: scanning, copying, verifying and deleting
ROOMS += fs/admin/copy

# What the commands share: the table of options, finding a mount, reading its reports
ROOMS += fs/admin/support

# Terminal output (lines, bars, tables), key input and window size
ROOMS += fs/admin/terminal

# The benchmark for any directory: writing, reading and playback
ROOMS += fs/admin/bench

# A mount's web application: the server, authentication, and the HTML and scripts in fs/web/page
ROOMS += fs/web

# The web server's sandbox, and its requests to the helper outside it
ROOMS += fs/web/sandbox

# The options of a mount, and their parser
ROOMS += fs/mount/options

# FUSE callbacks, each of which decodes a request, calls a lower layer and replies once
ROOMS += fs/mount/fuse

# A mount's status and control interface: .vstack/, extended attributes, free space; on-demand backup, garbage collection and failure drills
ROOMS += fs/mount/report

# Alerts: when to send one, its text, and its delivery
ROOMS += fs/mount/alerts

# Listing the trash, restoring from it, and undoing changes
ROOMS += fs/mount/trash

# Ordered startup and shutdown of a mount's data directory and nodes
ROOMS += fs/mount/start

# Coordination with other mounts: the lease and the change feed
ROOMS += fs/mount/peers

# Snapshots: read-only views of the library at earlier points of the trash's log
ROOMS += fs/mount/trash/snapshot

# Pure: the library at an earlier time, and the ordered changes that return to it
ROOMS += fs/mount/trash/past

# Publishing completed files from the inbox into the library
ROOMS += fs/mount/inbox

# Names, attributes and open files
ROOMS += fs/mount/tree

# The data of a file being written, until it is stored
ROOMS += fs/mount/write

# A mount's background jobs: media descriptions, the search for lost files, view counts
ROOMS += fs/mount/jobs

# Keeping the trash: expiry, space, holds and their alarms, and the points of snapshots
ROOMS += fs/mount/trash/keeper

# The settings of folders, and the usage of those with a limit
ROOMS += fs/mount/folders

# The snapshots and the log of the metadata on the nodes
ROOMS += fs/mount/metadata_log

# Read requests and read-ahead
ROOMS += fs/mount/read

# The inode table and notifications to the kernel
ROOMS += fs/mount/inode

# The kernel's list of mounts on this machine
ROOMS += fs/mount/point

# The vstack-meta program: its routes, its status page and its view of the storage nodes
ROOMS += meta/daemon

# The vstack-node program, which serves one node over HTTP
ROOMS += node/daemon

# Rebuilding lost fragments, and carrying out moves and changes of redundancy scheme
ROOMS += meta/repair

# Garbage collection of chunks, segments and fragments
ROOMS += meta/gc

# Choosing the moves that fill all nodes evenly
ROOMS += meta/rebalance

# Which redundancy scheme and kind of node each chunk should have
ROOMS += meta/tiering

# The prices of object storage, and cost estimates
ROOMS += meta/prices

# What the nodes hold: fragment lists, failure domains and fault tolerance
ROOMS += meta/inventory

# One upload: encoding, placement and durable storage
ROOMS += ingest/put

# Choosing chunk boundaries; the sandboxed child that parses containers, remuxes, and converts audio and subtitles
ROOMS += ingest/cut

# Executing chunk reads: fetching, verifying and reconstructing fragments
ROOMS += sched/fetch

# The chunk cache on a local disk
ROOMS += sched/disk

# Backup, restore, and salvage of a library from its nodes alone
ROOMS += meta/rescue

# The fence, which keeps metadata that is older than its nodes from changing them
ROOMS += meta/fence

# The runtime of one metadata replica
ROOMS += meta/replica

# Applying journal entries; lookups, listings and the change feed
ROOMS += meta/names

# Pure: the rates by which earlier releases guessed a mass change, for the replay of their logs
ROOMS += meta/names/old_log

# Durable storage of promises, accepted values and the ranges of reclaimed registers
ROOMS += meta/acceptor

# The verdict, the reports of nodes, replicas and repair, and asking the replicas for them
ROOMS += meta/report

# The metadata client for mounts, nodes and commands
ROOMS += meta/client

# ChunkPaxos and the journal, as step functions without I/O
ROOMS += meta/consensus

# Pure: which changes a copy of the metadata contains, and the branches of the metadata log
ROOMS += meta/history

# The stored index of the trash's log: its keys, and the table that has them
ROOMS += meta/trash_index

# The data model: entries, records, manifests, placements, health and views
ROOMS += meta/model

# Pure: what the trash purges, holds and reports
ROOMS += meta/retention

# Ordered key-value stores and their dump format
ROOMS += meta/kv

# The client for a node on another machine
ROOMS += node/remote

# A node in an object store bucket
ROOMS += node/s3

# Which directory may become a node, what in it is the node's own, and the README and extractor that it gets
ROOMS += node/directory

# A node on a local disk: superblock files
ROOMS += node/disk

# What a node knows of its physical disk: standby, SMART data, its faults, and when to read it
ROOMS += node/drive

# The interface common to all kinds of node; fragments
ROOMS += node/store

# Read scheduling decisions, without I/O
ROOMS += sched/plan

# Cluster configuration, membership and certificates
ROOMS += common/cluster

# Serving web pages: embedded files, shared styles and scripts, cross-site checks
ROOMS += common/page

# The HTTP server and client
ROOMS += common/http

# Encryption at rest; keys, passwords and signatures
ROOMS += common/crypt

# Text for people: character sets, and the folding and order of names
ROOMS += common/text

# Measuring ages under a wall clock that may be wrong
ROOMS += common/expiry

# Operating system wrappers: threads, files, services and logs
ROOMS += common/os

# Keeping a user's file that has the name of one of V-Stack's
ROOMS += common/foreign

# Basic types and utilities
ROOMS += common/base
