package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// siteDelay is the one-way delay between the primary site and the standby site.
const siteDelay = 20 * time.Millisecond

// sites is a cluster with a primary site and a standby site.
type sites struct {
	*cluster
	primary, standby []*member
	clients          map[*member]*client.Client
	runsAsStandby    map[string]bool // the value of cluster.standby, by member name
}

// startSites starts both sites at once, with the same cluster.expect, and creates the user alice.
// The caller must call stop.
func startSites(t *testing.T, seed uint64, dir string, primaries, standbys int) *sites {
	t.Helper()
	c := newCluster(t, simnet.New(seed, simnet.Options{Latency: 200 * time.Microsecond}), primaries+standbys, dir)
	s := &sites{cluster: c, primary: c.members[:primaries], standby: c.members[primaries:], clients: map[*member]*client.Client{}, runsAsStandby: map[string]bool{}}
	for i, m := range c.members {
		m.expect, s.runsAsStandby[m.name] = primaries, i >= primaries
		var err error
		s.clients[m], err = client.New(client.Config{Base: c.baseURLs()[i], Operator: c.operatorToken(), Transport: &http.Transport{DialContext: c.dial}})
		must(t, err)
	}
	c.edit = func(settings *config.Config) {
		if settings.Cluster.Standby = s.runsAsStandby[settings.Name]; primaries == 1 && !settings.Cluster.Standby {
			settings.Cluster.Join = nil
		}
	}
	s.connect()
	must(t, c.forAllMembers((*member).start))
	ctx, cancel := context.WithTimeout(t.Context(), formTime)
	defer cancel()
	for _, m := range s.primary {
		must(t, m.ready(ctx))
	}
	must(t, s.clients[s.primary[0]].CreateUser(ctx, "/", wire.User{Name: "alice", Password: alicePassword}))
	time.Sleep(5 * time.Second) // the standby members catch up, and the leader records them
	return s
}

const alicePassword = "a long standby password"

func (s *sites) stop() {
	for _, c := range s.clients {
		c.Close()
	}
	s.stopAll()
}

// connect removes all faults of the network.
func (s *sites) connect() {
	s.network.Heal()
	for _, a := range s.primary {
		for _, b := range s.standby {
			s.network.Delay(a.name, b.name, siteDelay)
		}
	}
}

// separate cuts the given members off from the others.
func (s *sites) separate(members ...*member) {
	for _, a := range members {
		for _, b := range s.members {
			if !slices.Contains(members, b) {
				s.network.Cut(a.name, b.name)
			}
		}
	}
}

func (s *sites) tryLogin(m *member) (wire.TokenID, error) {
	reply, err := s.clients[m].Start(s.t.Context(), client.Journey{Username: "alice", Password: alicePassword})
	if err == nil && reply.Success == nil {
		err = fmt.Errorf("the login did not succeed: %+v", reply)
	}
	if err != nil {
		return "", err
	}
	return reply.Success.TokenID, nil
}

func (s *sites) login(m *member) wire.TokenID {
	s.t.Helper()
	token, err := s.tryLogin(m)
	must(s.t, err)
	return token
}

func (s *sites) logout(m *member, token wire.TokenID) {
	s.t.Helper()
	_, err := s.clients[m].Logout(s.t.Context(), token)
	must(s.t, err)
}

// wantSession checks that the members agree with valid about a session.
func (s *sites) wantSession(what string, token wire.TokenID, valid bool, members ...*member) {
	s.t.Helper()
	for _, m := range members {
		if got, err := s.clients[m].Validate(s.t.Context(), token); err != nil || got.Valid != valid {
			s.t.Errorf("%s at %s: valid %t, %v; want %t", what, m.name, got.Valid, err, valid)
		}
	}
}

// eventually fails the test unless check returns nil within limit.
func (s *sites) eventually(limit time.Duration, what string, check func() error) {
	s.t.Helper()
	start := time.Now()
	err := check()
	for ; err != nil && time.Since(start) < limit; err = check() {
		time.Sleep(pollInterval)
	}
	if err != nil || time.Since(start) > limit {
		s.t.Fatalf("%s: not within %v: %v", what, limit, err)
	}
}

// wantLogins checks that a login succeeds at each of the members within limit.
func (s *sites) wantLogins(limit time.Duration, members ...*member) {
	s.t.Helper()
	s.eventually(limit, "logins", func() error {
		for _, m := range members {
			if _, err := s.tryLogin(m); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
		}
		return nil
	})
}

// promote promotes the standby site through the first of the members, and checks that all of them
// accept logins within 10 s of the request.
func (s *sites) promote(force bool, members ...*member) wire.Promotion {
	s.t.Helper()
	start := time.Now()
	p, err := s.clients[members[0]].PromoteStandby(s.t.Context(), force)
	must(s.t, err)
	s.wantLogins(10*time.Second-time.Since(start), members...)
	s.t.Logf("logins resumed %v after the command", time.Since(start))
	return p
}

// wantStatus checks that err is an HTTP error with the status, whose message contains text.
func (s *sites) wantStatus(err error, status int, text string) {
	s.t.Helper()
	if apiErr, ok := errors.AsType[*client.Error](err); !ok || apiErr.Status != status || !strings.Contains(err.Error(), text) {
		s.t.Errorf("got %v, want status %d and %q", err, status, text)
	}
}

// wantFenced checks that the members stop by themselves, and refuse to start even if they cannot
// reach any other member. It leaves them cut off.
func (s *sites) wantFenced(members ...*member) {
	s.t.Helper()
	for _, m := range members {
		select {
		case err := <-m.ended:
			m.stop()
			if m.running = nil; err == nil || !strings.Contains(err.Error(), "fenced") {
				s.t.Errorf("%s stopped with %v, want it fenced", m.name, err)
			}
		case <-time.After(30 * time.Second):
			s.t.Fatalf("%s was not fenced", m.name)
		}
	}
	for _, m := range members {
		s.separate(m)
		if err := m.start(); err == nil || !strings.Contains(err.Error(), "empty data directory") {
			s.t.Errorf("start of the fenced member %s: got %v, want an error that asks for an empty data directory", m.name, err)
		}
	}
}

func (s *sites) deleteData(m *member) {
	s.t.Helper()
	must(s.t, os.RemoveAll(filepath.Join(s.dir, m.name)))
}

// roles returns the sorted raft roles that m lists, such as "standby voter".
func (s *sites) roles(m *member) string {
	s.t.Helper()
	members, err := s.clients[m].Members(s.t.Context())
	must(s.t, err)
	var roles []string
	for _, listed := range members {
		switch {
		case listed.Voter:
			roles = append(roles, "voter")
		case listed.Standby:
			roles = append(roles, "standby")
		default:
			roles = append(roles, "other")
		}
	}
	slices.Sort(roles)
	return strings.Join(roles, " ")
}

func (s *sites) wantRoles(m *member, want string) {
	s.t.Helper()
	s.eventually(20*time.Second, "roles", func() error {
		if got := s.roles(m); got != want {
			return fmt.Errorf("%s lists %q, want %q", m.name, got, want)
		}
		return nil
	})
}
