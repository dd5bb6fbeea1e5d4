package e2e

import (
	"context"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// remains holds the logins and sessions that exist in a cell when members are killed.
type remains struct {
	*matrixCell
	middle      []wire.Step // with two pages answered
	alive, gone []wire.TokenID
}

// createState creates n logins in progress, n valid sessions and n logged-out sessions.
func (c *matrixCell) createState(t *testing.T, n int) *remains {
	t.Helper()
	r := &remains{matrixCell: c}
	for range n {
		step := c.start(t, treePages)
		for _, value := range answersOfPages()[:2] {
			step = c.must(t, step, value)
		}
		r.middle = append(r.middle, step)
		r.alive = append(r.alive, c.login(t))
		token := c.login(t)
		if ended, err := c.nextClient().Logout(t.Context(), token); err != nil || !ended {
			t.Fatalf("logout: %t, %v", ended, err)
		}
		r.gone = append(r.gone, token)
	}
	return r
}

// look validates all sessions at each member of a.
func (r *remains) look(t *testing.T, a *roundRobin) {
	t.Helper()
	for want, tokens := range map[bool][]wire.TokenID{true: r.alive, false: r.gone} {
		for _, token := range tokens {
			for range a.clients {
				var v wire.Validation
				err := a.tryMembers(t.Context(), func(ctx context.Context, c *client.Client) (err error) {
					v, err = c.Peek(ctx, token)
					return err
				})
				if err != nil || v.Valid != want {
					t.Errorf("%s: session valid=%t, error %v; want valid=%t", r.realm, v.Valid, err, want)
				}
			}
		}
	}
}

// goOn continues each login to its end. It returns how many created a session, and how many got error 110.
func (r *remains) goOn(t *testing.T, a *roundRobin) (ended, unknown int) {
	t.Helper()
	for _, step := range r.middle {
		for _, value := range answersOfPages()[2:] {
			var reply wire.Reply
			err := a.tryMembers(t.Context(), func(ctx context.Context, c *client.Client) (err error) {
				reply, err = c.Next(ctx, r.realm, withAnswer(step, value))
				return err
			})
			switch {
			case isTimeout(err):
				unknown++
			case err != nil:
				t.Errorf("%s: continuing a login failed: %v", r.realm, err)
			case reply.Success != nil:
				ended++
				r.alive = append(r.alive, reply.Success.TokenID)
			}
			if reply.Step == nil {
				break
			}
			step = *reply.Step
		}
	}
	return ended, unknown
}

// perCell is the number of logins in progress, and of sessions, in each cell.
const perCell = 3

// createAllState calls createState for every cell.
func (s *matrixCluster) createAllState(t *testing.T) []*remains {
	t.Helper()
	var all []*remains
	for _, of := range storeMatrix() {
		all = append(all, s.cell(of).createState(t, perCell))
	}
	return all
}

// checkMemberLosses kills members while logins and sessions exist: first one member if there are several, and then all
// members at once.
func (s *matrixCluster) checkMemberLosses(t *testing.T) {
	if len(s.members) > 1 {
		t.Run("kill -9 of one", func(sub *testing.T) { s.loseOne(sub, t) })
	}
	t.Run("kill -9 of all", func(sub *testing.T) { s.loseAll(sub, t) })
}

// loseOne kills one member. Every login must continue, in any store, no session may be lost, and no logout undone.
// The restarted member runs until the parent test, whole, ends.
func (s *matrixCluster) loseOne(t, whole *testing.T) {
	all := s.createAllState(t)
	lost := s.members[1]
	lost.kill(t)
	others := []*member{s.members[0], s.members[2]}
	a := newRoundRobin(t, others)
	for _, r := range all {
		if ended, _ := r.goOn(t, a); ended != perCell {
			t.Errorf("%s: only %d of %d logins finished after a member was killed", r.realm, ended, perCell)
		}
		r.look(t, a)
	}
	s.members[1] = lost.restartWith(whole, "", others)
	s.members[0].waitHealthy(t, len(s.members))
	s.createClients(whole)
	for _, r := range all {
		r.look(t, newRoundRobin(t, s.members[1:2]))
	}
}

// createClients creates clients for the current members.
func (s *matrixCluster) createClients(t *testing.T) {
	t.Helper()
	s.clients = nil
	for _, m := range s.members {
		s.clients = append(s.clients, m.client(t))
	}
}

// loseAll kills and restarts all members. In-memory logins are lost, and get error 110, which makes clients start
// over. Logins in the CTS or in a JWT continue, all sessions stay valid, and all logouts stay in effect.
func (s *matrixCluster) loseAll(t, whole *testing.T) {
	all := s.createAllState(t)
	for _, m := range s.members {
		m.kill(t)
	}
	s.restart(whole)
	a := newRoundRobin(t, s.members)
	for _, r := range all {
		r.look(t, a)
		ended, unknown := r.goOn(t, a)
		if r.journeys == "In-Memory" {
			if unknown != perCell {
				t.Errorf("%s: %d of %d in-memory logins got error 110 after all members restarted, want all", r.realm, unknown, perCell)
			}
			continue
		}
		if ended != perCell {
			t.Errorf("%s: only %d of %d logins finished after all members restarted", r.realm, ended, perCell)
		}
		r.look(t, a)
	}
}

// restart restarts all members at their previous addresses.
func (s *matrixCluster) restart(t *testing.T) {
	t.Helper()
	said := make([]<-chan error, len(s.members))
	next := make([]*member, len(s.members))
	for i, m := range s.members {
		args := []string{"--name", m.Name, "--http", m.HTTP}
		if m.Cluster != "" {
			var join []string
			for _, o := range s.members {
				if o != m {
					join = append(join, o.Cluster)
				}
			}
			args = append(args, "--cluster", m.Cluster, "--join", strings.Join(join, ","))
		}
		next[i], said[i] = m.env.launch(t, args...)
	}
	for i := range said {
		must(t, <-said[i])
	}
	s.members = next
	s.createClients(t)
}
