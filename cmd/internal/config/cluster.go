package config

import (
	"cmp"
	"net"
	"net/netip"
	"regexp"
	"strings"
)

// What the fields of Cluster allow at most: more members than these founding a
// cluster together are not planned for, and slower timings help nobody.
const (
	maxExpect = 9
	maxSlow   = 10
)

// Advertised is the HOST:PORT under which other members reach this one. bound
// is the port that the listener of Addr got.
func (c Cluster) Advertised(bound string) string {
	host, port, _ := net.SplitHostPort(cmp.Or(c.Advertise, c.Addr))
	if c.Advertise == "" || port == "0" {
		port = bound
	}
	return net.JoinHostPort(host, port)
}

func (c Config) validateCluster(v *verdict) {
	x := c.Cluster
	v.between("cluster.expect", x.Expect, 1, maxExpect)
	v.between("cluster.slow", x.Slow, 1, maxSlow)
	some, all := x.TLSCert+x.TLSKey+x.TLSCA != "", x.TLSCert != "" && x.TLSKey != "" && x.TLSCA != ""
	switch {
	case some && !all:
		v.add("cluster.tlsCert", "set all of tlsCert, tlsKey and tlsCA, or none of them")
	case all && x.Addr == "":
		v.add("cluster.tlsCert", "has no effect on a single server: set cluster.addr, or remove the certificate")
	}
	if x.Addr == "" {
		if len(x.Join) > 0 || x.Expect > 1 || x.Advertise != "" {
			v.add("cluster.addr", "is required to connect to other members: set it, or pass --cluster HOST:PORT")
		}
		return
	}
	c.validateAddresses(v)
	if planned := x.planned(); x.Expect > 1 && 2*x.Expect <= planned {
		v.add("cluster.expect", "%d is not more than half of the %d planned members, so two groups could each bootstrap a cluster: use %d",
			x.Expect, planned, planned/2+1)
	}
}

func (c Config) validateAddresses(v *verdict) {
	x := c.Cluster
	if !v.hostPort("cluster.addr", x.Addr) {
		return
	}
	host, port, _ := net.SplitHostPort(x.Addr)
	if c.Dev && !loopback(x.Addr) {
		v.add("cluster.addr", "--dev listens only on loopback, not on %q: use 127.0.0.1, or omit --dev", x.Addr)
	}
	if c.Dev && c.SecretFile == "" && c.Secret == "" {
		v.add("secretFile", "all members must share one secret, but --dev creates one per member: pass --secret FILE")
	}
	if clash(x.Addr, c.HTTP.Addr) {
		v.add("cluster.addr", "uses the same port as http.addr: choose another port")
	}
	switch {
	case x.Advertise != "":
		v.reachable("cluster.advertise", x.Advertise)
	case everyAddress(host):
		v.add("cluster.addr", "%q is a wildcard address: set cluster.advertise to the address at which other members reach this one", x.Addr)
	}
	for _, j := range x.Join {
		v.reachable("cluster.join", j)
		if _, port, _ := net.SplitHostPort(j); port == "0" {
			v.add("cluster.join", "%q has port 0: use the other member's cluster port", j)
		}
	}
	if self := x.Advertised(port); loopback(self) {
		for _, j := range x.Join {
			if host, _, _ := net.SplitHostPort(j); isIP(host) && !loopback(j) {
				v.add("cluster.advertise", "%q is a loopback address, but %s is on another machine: set an address that other members can reach", self, j)
				break
			}
		}
	}
}

// planned is how many members there are to be, as far as Join tells: those that
// it lists, and this one unless one of them may be it.
func (c Cluster) planned() int {
	_, port, _ := net.SplitHostPort(c.Addr)
	self := c.Advertised(port)
	all := map[string]bool{}
	listed := false
	for _, j := range c.Join {
		all[strings.ToLower(j)] = true
		listed = listed || mayBe(j, self)
	}
	if listed {
		return len(all)
	}
	return len(all) + 1
}

// mayBe reports whether two addresses can mean the same: a name may stand for
// any address and for another name.
func mayBe(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	if portA != portB || portA == "0" {
		return false
	}
	ipA, errA := netip.ParseAddr(hostA)
	ipB, errB := netip.ParseAddr(hostB)
	return errA != nil || errB != nil || ipA == ipB
}

func (v *verdict) reachable(key, value string) {
	if !v.hostPort(key, value) {
		return
	}
	switch host, _, _ := net.SplitHostPort(value); {
	case everyAddress(host):
		v.add(key, "%q is a wildcard address: use an address that other members can reach", value)
	case !isIP(host) && !hostName(host):
		v.add(key, "%q is not an IP address or a host name", host)
	}
}

func (v *verdict) between(key string, value, least, most int) {
	if value < least || value > most {
		v.add(key, "%d is not between %d and %d", value, least, most)
	}
}

// everyAddress reports whether listening on host means all addresses.
func everyAddress(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.Unmap().WithZone("").IsUnspecified()
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

func hostName(host string) bool { return regexp.MustCompile(`^[A-Za-z0-9._-]+$`).MatchString(host) }
