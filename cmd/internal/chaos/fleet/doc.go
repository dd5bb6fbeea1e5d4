// Package fleet runs the members of a cluster as local processes, and injects faults: it kills,
// freezes and partitions them.
//
// Members listen either on loopback, with ports that the kernel chooses, or in separate network
// namespaces that share a bridge. With namespaces, members can be partitioned from each other while
// clients still reach all of them. Namespaces require only root and the ip command of iproute2. A
// partition is an entry in the sender's neighbor (ARP) table that points to an unused MAC address,
// so packets in one direction are dropped silently, as by a broken switch.
//
// A member's data directory survives restarts. The stderr of all its processes is appended to
// NAME.log, next to the directory. A fleet signals only processes that it started, by PID. On
// Linux, all members are killed when the parent process exits for any reason.
package fleet
