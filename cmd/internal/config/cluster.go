package config

import (
	"cmp"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"sojourn/cluster/placement"
)

// Cluster configures the connections between members. All members share the cluster secret.
type Cluster struct {
	// Addr is the HOST:PORT on which to listen for other members, with both TCP and UDP. Port 0
	// selects a free port. Default: none, which runs a single server.
	Addr string `yaml:"addr"`
	// Advertise is the HOST:PORT at which other members reach this member. Port 0 means the port
	// that the listener bound. Default: Addr, which then must not be a wildcard address (0.0.0.0 or
	// [::]).
	Advertise string `yaml:"advertise"`
	// Join lists the HOST:PORT addresses of the members to connect to. It may include this member,
	// so that all members can use the same list. Unreachable members are retried indefinitely.
	// Default: none.
	Join []string `yaml:"join"`
	// Expect is the number of members required to bootstrap a new cluster, from 1 to 9. It must be
	// more than half of the planned members, so that two partitioned groups cannot both bootstrap.
	// With 1, the member bootstraps immediately, unless Join lists members to connect to: then it
	// waits for their cluster. A member whose data directory already belongs to a cluster never
	// bootstraps. Default 1.
	Expect int `yaml:"expect"`
	// InitialMembers lists the names of the only members that may bootstrap a new cluster. The
	// bootstrap waits for all of them, instead of for the number of members in the setting Expect.
	// Default: none.
	InitialMembers []string `yaml:"initialMembers"`
	// Zone is the member's availability zone: up to 63 letters, digits and the characters . _ : and
	// -. Default: none.
	Zone string `yaml:"zone"`
	// ZoneFile is the path of a file that contains the name of the member's availability zone. It
	// is used if the setting Zone is empty. Default: none.
	ZoneFile string `yaml:"zoneFile"`
	// Standby makes this member part of a standby site for disaster recovery. Default false.
	Standby bool `yaml:"standby"`
	// CompatibleWith names the previous release, to keep the cluster's feature level from rising so
	// that members can be rolled back to it. One member with this setting holds the level. Default:
	// none, and the level rises when all members are upgraded.
	CompatibleWith string `yaml:"compatibleWith"`
	// TimeoutFactor multiplies all timeouts and intervals between members, from 1 to 10, for hosts
	// or networks that stall. A failed member is detected correspondingly later. Use the same value
	// on all members. Default 1.
	TimeoutFactor int `yaml:"slow"`
	// TLSCert, TLSKey and TLSCA are the paths of PEM files for mutual TLS with the operator's own
	// PKI: this member's certificate (used as both client and server certificate), its private key,
	// and the trusted CA certificates. Set all three or none. Default: none, and certificates are
	// derived from the cluster secret.
	TLSCert string `yaml:"tlsCert"`
	TLSKey  string `yaml:"tlsKey"`
	TLSCA   string `yaml:"tlsCA"`
}

// These are the upper limits of Cluster.Expect and Cluster.TimeoutFactor. Bootstrapping with more
// members is not supported, and longer timeouts are not useful.
const (
	maxExpect        = 9
	maxTimeoutFactor = 10
)

// AdvertisedAddr returns the HOST:PORT at which other members reach this member: c.Advertise, or
// else c.Addr. Unless c.Advertise specifies a nonzero port, the port is boundPort, which the
// cluster listener actually bound.
func (c Cluster) AdvertisedAddr(boundPort string) string {
	host, port, _ := net.SplitHostPort(cmp.Or(c.Advertise, c.Addr))
	if c.Advertise == "" || port == "0" {
		port = boundPort
	}
	return net.JoinHostPort(host, port)
}

// BootstrapRole returns how this member behaves with an empty data directory. expect is the number
// of members that bootstrap a new cluster together. If expect is 1, the member bootstraps alone,
// unless join is true: then it waits for an existing cluster.
func (c Config) BootstrapRole() (expect int, join bool) {
	initial := c.Cluster.InitialMembers
	switch {
	case len(initial) == 0:
		return c.Cluster.Expect, len(c.Cluster.Join) > 0
	case slices.Contains(initial, c.Name):
		return len(initial), len(initial) > 1
	}
	return 1, true
}

// HeldLevel returns the feature level at which CompatibleWith holds the cluster, or 0 if it is not set.
func (c Cluster) HeldLevel() int {
	if c.CompatibleWith == "" {
		return 0
	}
	return placement.OldestProtocol
}

func (c Cluster) validateInitialMembers(v *validator) {
	switch initial := c.InitialMembers; {
	case len(initial) == 0:
	case len(initial) > maxExpect || len(slices.Compact(slices.Sorted(slices.Values(initial)))) < len(initial):
		v.addProblem("cluster.initialMembers", "must list at most %d members, each only once", maxExpect)
	case c.Expect > 1:
		v.addProblem("cluster.initialMembers", "replaces cluster.expect: set only one of them")
	case len(c.Join) == 0:
		v.addProblem("cluster.join", "is required with cluster.initialMembers: list the addresses of those members")
	}
}

func (c Config) validateCluster(v *validator) {
	cluster := c.Cluster
	cluster.validateInitialMembers(v)
	if cluster.CompatibleWith != "" && cluster.CompatibleWith != placement.PreviousRelease {
		v.addProblem("cluster.compatibleWith", "this release cannot stay compatible with %q: specify %s, or remove the setting", cluster.CompatibleWith, placement.PreviousRelease)
	}
	v.checkRange("cluster.expect", cluster.Expect, 1, maxExpect)
	v.checkRange("cluster.slow", cluster.TimeoutFactor, 1, maxTimeoutFactor)
	if !regexp.MustCompile(`^[A-Za-z0-9._:-]{0,63}$`).MatchString(cluster.Zone) {
		v.addProblem("cluster.zone", "%q is not a zone name: use up to 63 letters, digits, dots, colons, hyphens and underscores", cluster.Zone)
	}
	some, all := cluster.TLSCert+cluster.TLSKey+cluster.TLSCA != "", cluster.TLSCert != "" && cluster.TLSKey != "" && cluster.TLSCA != ""
	switch {
	case some && !all:
		v.addProblem("cluster.tlsCert", "set all of tlsCert, tlsKey and tlsCA, or none of them")
	case all && cluster.Addr == "":
		v.addProblem("cluster.tlsCert", "has no effect on a single server: set cluster.addr, or remove the certificate")
	}
	if cluster.Addr == "" {
		if len(cluster.Join) > 0 || cluster.Expect > 1 || cluster.Advertise != "" || cluster.Standby {
			v.addProblem("cluster.addr", "is required to connect to other members: set it, or pass --cluster HOST:PORT")
		}
		return
	}
	c.validateAddresses(v)
	if planned := cluster.countPlannedMembers(); !cluster.Standby && cluster.Expect > 1 && 2*cluster.Expect <= planned {
		v.addProblem("cluster.expect", "%d is not more than half of the %d planned members, so two groups could each bootstrap a cluster: use %d",
			cluster.Expect, planned, planned/2+1)
	}
}

// validateAddresses checks the listen, advertise and join addresses of a cluster member, each
// separately and against each other.
func (c Config) validateAddresses(v *validator) {
	cluster := c.Cluster
	if !v.checkHostPort("cluster.addr", cluster.Addr) {
		return
	}
	host, port, _ := net.SplitHostPort(cluster.Addr)
	if c.Dev && !isLoopbackAddr(cluster.Addr) {
		v.addProblem("cluster.addr", "--dev listens only on loopback, not on %q: use 127.0.0.1, or omit --dev", cluster.Addr)
	}
	if c.Dev && c.SecretFile == "" && c.Secret == "" {
		v.addProblem("secretFile", "all members must share one secret, but --dev creates one per member: pass --secret FILE")
	}
	if listenAddrsConflict(cluster.Addr, c.HTTP.Addr) {
		v.addProblem("cluster.addr", "uses the same port as http.addr: choose another port")
	}
	switch {
	case cluster.Advertise != "":
		v.checkReachableAddr("cluster.advertise", cluster.Advertise)
	case isWildcardHost(host):
		v.addProblem("cluster.addr", "%q is a wildcard address: set cluster.advertise to the address at which other members reach this one", cluster.Addr)
	}
	for _, joinAddr := range cluster.Join {
		v.checkReachableAddr("cluster.join", joinAddr)
		if _, port, _ := net.SplitHostPort(joinAddr); port == "0" {
			v.addProblem("cluster.join", "%q has port 0: use the other member's cluster port", joinAddr)
		}
	}
	if self := cluster.AdvertisedAddr(port); isLoopbackAddr(self) {
		for _, joinAddr := range cluster.Join {
			if host, _, _ := net.SplitHostPort(joinAddr); isIP(host) && !isLoopbackAddr(joinAddr) {
				v.addProblem("cluster.advertise", "%q is a loopback address, but %s is on another machine: set an address that other members can reach", self, joinAddr)
				break
			}
		}
	}
}

// countPlannedMembers estimates the size of the cluster from c.Join, the addresses of the members
// to connect to. It counts the distinct addresses, and adds one for this member unless the list may
// already include it.
func (c Cluster) countPlannedMembers() int {
	_, port, _ := net.SplitHostPort(c.Addr)
	self := c.AdvertisedAddr(port)
	addrs := map[string]bool{}
	selfListed := false
	for _, joinAddr := range c.Join {
		addrs[strings.ToLower(joinAddr)] = true
		selfListed = selfListed || mayBeSameAddr(joinAddr, self)
	}
	if selfListed {
		return len(addrs)
	}
	return len(addrs) + 1
}

// mayBeSameAddr reports whether two HOST:PORT addresses could refer to the same listener. Host
// names are not resolved, so a name may match any IP address or other name.
func mayBeSameAddr(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	if portA != portB || portA == "0" {
		return false
	}
	ipA, errA := netip.ParseAddr(hostA)
	ipB, errB := netip.ParseAddr(hostB)
	return errA != nil || errB != nil || ipA == ipB
}

// checkReachableAddr records a problem for key unless value is a HOST:PORT that another member
// could connect to. Wildcard addresses are rejected.
func (v *validator) checkReachableAddr(key, value string) {
	if !v.checkHostPort(key, value) {
		return
	}
	switch host, _, _ := net.SplitHostPort(value); {
	case isWildcardHost(host):
		v.addProblem(key, "%q is a wildcard address: use an address that other members can reach", value)
	case !isIP(host) && !isHostName(host):
		v.addProblem(key, "%q is not an IP address or a host name", host)
	}
}

func (v *validator) checkRange(key string, value, minValue, maxValue int) {
	if value < minValue || value > maxValue {
		v.addProblem(key, "%d is not between %d and %d", value, minValue, maxValue)
	}
}

// isWildcardHost reports whether host is empty, 0.0.0.0 or ::, all of which mean listening on all
// interfaces.
func isWildcardHost(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.Unmap().WithZone("").IsUnspecified()
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

func isHostName(host string) bool { return regexp.MustCompile(`^[A-Za-z0-9._-]+$`).MatchString(host) }
