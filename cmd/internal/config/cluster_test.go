package config

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestValidateCluster(t *testing.T) {
	three := []string{"10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"}
	names := []string{"a.example:7946", "b.example:7946", "c.example:7946"}
	for name, tc := range map[string]struct {
		cluster Cluster
		key     string // the key of the only expected problem, or empty for none
		says    string // part of the problem's message
	}{
		"alone":                       {Cluster{}, "", ""},
		"the first of many":           {Cluster{Addr: "10.0.0.1:7946"}, "", ""},
		"port from the kernel":        {Cluster{Addr: "127.0.0.1:0"}, "", ""},
		"no port":                     {Cluster{Addr: "10.0.0.1"}, "cluster.addr", `"10.0.0.1" is not HOST:PORT`},
		"port of clients":             {Cluster{Addr: "127.0.0.1:8080"}, "cluster.addr", "same port as http.addr"},
		"port of clients everywhere":  {Cluster{Addr: "0.0.0.0:8080", Advertise: "10.0.0.1:8080"}, "cluster.addr", "same port as http.addr"},
		"every address":               {Cluster{Addr: "0.0.0.0:7946"}, "cluster.addr", "cluster.advertise"},
		"every address, IPv6":         {Cluster{Addr: "[::]:7946"}, "cluster.addr", "cluster.advertise"},
		"every address, no host":      {Cluster{Addr: ":7946"}, "cluster.addr", "cluster.advertise"},
		"every address, mapped":       {Cluster{Addr: "[::ffff:0.0.0.0]:7946"}, "cluster.addr", "cluster.advertise"},
		"every address, advertised":   {Cluster{Addr: "0.0.0.0:7946", Advertise: "10.0.0.1:7946"}, "", ""},
		"advertised by name":          {Cluster{Addr: ":7946", Advertise: "a.example:7946"}, "", ""},
		"advertised, port as bound":   {Cluster{Addr: ":0", Advertise: "10.0.0.1:0"}, "", ""},
		"advertised, every address":   {Cluster{Addr: ":7946", Advertise: "0.0.0.0:7946"}, "cluster.advertise", "is a wildcard address"},
		"advertised, no port":         {Cluster{Addr: ":7946", Advertise: "10.0.0.1"}, "cluster.advertise", "is not HOST:PORT"},
		"advertised, no name":         {Cluster{Addr: ":7946", Advertise: "my host:7946"}, "cluster.advertise", "not an IP address or a host name"},
		"advertised without address":  {Cluster{Advertise: "10.0.0.1:7946"}, "cluster.addr", "is required to connect"},
		"advertised loopback":         {Cluster{Addr: "127.0.0.1:7946", Join: []string{"10.0.0.2:7946"}}, "cluster.advertise", "is a loopback address"},
		"loopback among themselves":   {Cluster{Addr: "127.0.0.1:7946", Join: []string{"127.0.0.1:7947", "localhost:7948"}, Expect: 2}, "", ""},
		"join":                        {Cluster{Addr: "10.0.0.9:7946", Join: three}, "", ""},
		"join without address":        {Cluster{Join: three}, "cluster.addr", "is required to connect"},
		"join, no port":               {Cluster{Addr: "10.0.0.9:7946", Join: []string{"10.0.0.1"}}, "cluster.join", `"10.0.0.1" is not HOST:PORT`},
		"join, port 0":                {Cluster{Addr: "10.0.0.9:7946", Join: []string{"10.0.0.1:0"}}, "cluster.join", "has port 0"},
		"join, every address":         {Cluster{Addr: "10.0.0.9:7946", Join: []string{"0.0.0.0:1"}}, "cluster.join", "is a wildcard address"},
		"join a URL":                  {Cluster{Addr: "10.0.0.9:7946", Join: []string{"http://a:1"}}, "cluster.join", "is not HOST:PORT"},
		"expect of three":             {Cluster{Addr: three[0], Join: three, Expect: 2}, "", ""},
		"expect all":                  {Cluster{Addr: three[0], Join: three, Expect: 3}, "", ""},
		"expect more than are listed": {Cluster{Addr: three[0], Join: three[1:2], Expect: 5}, "", ""},
		"expect of the others":        {Cluster{Addr: three[0], Join: three[1:], Expect: 2}, "", ""},
		"expect half of four":         {Cluster{Addr: "10.0.0.9:7946", Join: three, Expect: 2}, "cluster.expect", "of the 4 planned members, so two groups could each bootstrap a cluster: use 3"},
		"expect, one twice":           {Cluster{Addr: "10.0.0.9:7946", Join: []string{"10.0.0.8:7946", "10.0.0.7:7946", "10.0.0.7:7946"}, Expect: 2}, "", ""},
		"expect, listed by name":      {Cluster{Addr: three[0], Join: names, Expect: 2}, "", ""},
		"expect, other port by name":  {Cluster{Addr: "10.0.0.1:7000", Join: names, Expect: 2}, "cluster.expect", "use 3"},
		"expect without join":         {Cluster{Addr: three[0], Expect: 3}, "", ""},
		"expect without address":      {Cluster{Expect: 3}, "cluster.addr", "is required to connect"},
		"expect nobody":               {Cluster{Addr: three[0], Expect: -1}, "cluster.expect", "-1 is not between 1 and 9"},
		"expect too many":             {Cluster{Addr: three[0], Expect: 10}, "cluster.expect", "10 is not between 1 and 9"},
		"zone":                        {Cluster{Addr: three[0], Zone: "northamerica-northeast1-a"}, "", ""},
		"zone on a single server":     {Cluster{Zone: strings.Repeat("z", 63)}, "", ""},
		"zone too long":               {Cluster{Zone: strings.Repeat("z", 64)}, "cluster.zone", "is not a zone name"},
		"zone with a space":           {Cluster{Zone: "eu west"}, "cluster.zone", "is not a zone name"},
		"standby ignores expect":      {Cluster{Addr: "10.0.0.9:7946", Join: three, Expect: 2, Standby: true}, "", ""},
		"standby":                     {Cluster{Addr: "10.0.0.9:7946", Join: three, Standby: true}, "", ""},
		"standby without address":     {Cluster{Standby: true}, "cluster.addr", "is required to connect"},
		"too slow":                    {Cluster{TimeoutFactor: 11}, "cluster.slow", "11 is not between 1 and 10"},
		"slow":                        {Cluster{Addr: three[0], TimeoutFactor: 10}, "", ""},
		"own PKI":                     {Cluster{Addr: three[0], TLSCert: "c", TLSKey: "k", TLSCA: "a"}, "", ""},
		"own PKI without authorities": {Cluster{Addr: three[0], TLSCert: "c", TLSKey: "k"}, "cluster.tlsCert", "set all of tlsCert, tlsKey and tlsCA"},
		"own PKI without certificate": {Cluster{Addr: three[0], TLSCA: "a"}, "cluster.tlsCert", "set all of tlsCert, tlsKey and tlsCA"},
		"own PKI, alone":              {Cluster{TLSCert: "c", TLSKey: "k", TLSCA: "a"}, "cluster.tlsCert", "no effect on a single server"},
	} {
		t.Run(name, func(t *testing.T) {
			c := validConfig()
			if c.Cluster = tc.cluster; c.Cluster.Expect == 0 {
				c.Cluster.Expect = 1
			}
			if c.Cluster.TimeoutFactor == 0 {
				c.Cluster.TimeoutFactor = 1
			}
			faults := c.findProblems()
			switch {
			case tc.key == "" && len(faults) > 0:
				t.Errorf("got the problems %v, want none", faults)
			case tc.key != "" && (len(faults) != 1 || faults[0].Key != tc.key || !strings.Contains(faults[0].Message, tc.says)):
				t.Errorf("got the problems %v, want one for %s that contains %q", faults, tc.key, tc.says)
			}
		})
	}
}

func TestValidateDevCluster(t *testing.T) {
	for name, tc := range map[string]struct {
		addr, secret, key string
	}{
		"loopback":      {"127.0.0.1:0", "s", ""},
		"every address": {"10.0.0.1:7946", "s", "cluster.addr"},
		"own secret":    {"127.0.0.1:0", "", "secretFile"},
	} {
		t.Run(name, func(t *testing.T) {
			c := validConfig()
			applyDevDefaults(&c)
			c.SecretFile, c.Cluster.Addr = tc.secret, tc.addr
			faults := c.findProblems()
			if tc.key == "" && len(faults) > 0 || tc.key != "" && (len(faults) != 1 || faults[0].Key != tc.key) {
				t.Errorf("got the problems %v, want one for the key %q (none if it is empty)", faults, tc.key)
			}
		})
	}
}

func TestAdvertised(t *testing.T) {
	for _, tc := range []struct{ addr, advertise, want string }{
		{"127.0.0.1:0", "", "127.0.0.1:4711"},
		{"[::1]:0", "", "[::1]:4711"},
		{"localhost:4711", "", "localhost:4711"},
		{":4711", "a.example:0", "a.example:4711"},
		{":4711", "10.0.0.1:7946", "10.0.0.1:7946"},
	} {
		if got := (Cluster{Addr: tc.addr, Advertise: tc.advertise}).AdvertisedAddr("4711"); got != tc.want {
			t.Errorf("%q, %q: advertised %q, want %q", tc.addr, tc.advertise, got, tc.want)
		}
	}
}

// Validation rejects a configuration exactly if two disjoint groups of the planned members would each be large
// enough to bootstrap a cluster.
func TestValidationPreventsSplitBrainBootstrap(t *testing.T) {
	hosts := []string{"10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1", "10.0.0.4:1", "10.0.0.5:1", "10.0.0.6:1", "10.0.0.7:1"}
	rapid.Check(t, func(t *rapid.T) {
		members := hosts[:rapid.IntRange(2, len(hosts)).Draw(t, "members")]
		self := rapid.IntRange(0, len(members)-1).Draw(t, "self")
		c := validConfig()
		c.Cluster.Addr, c.Cluster.Join = members[self], members
		if rapid.Bool().Draw(t, "others only") {
			c.Cluster.Join = append(append([]string{}, members[:self]...), members[self+1:]...)
		}
		c.Cluster.Expect = rapid.IntRange(2, maxExpect).Draw(t, "expect")
		fits := len(members)/c.Cluster.Expect >= 2 // two disjoint groups of that size exist
		if refused := c.Validate() != nil; refused != fits {
			t.Errorf("%d of %d members: refused %t", c.Cluster.Expect, len(members), refused)
		}
	})
}
