package logins

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/http/logbook"
)

// people is a deterministic set of users, with their names, IP addresses and login behavior.
type people struct {
	*rand.Rand

	names, addresses []string
}

func manyPeople(n int) people {
	p := people{Rand: rand.New(rand.NewPCG(1, 2))}
	first := []string{"anna", "björn", "carla", "david", "elif", "farid", "greta", "hiroshi", "ines", "jamal", "katarzyna", "liam", "maría", "noah", "olga", "pedro", "quentin", "rosa", "søren", "tara"}
	last := []string{"schmidt", "garcía", "nguyen", "kowalski", "müller", "rossi", "okafor", "tanaka", "andersen", "dubois", "yılmaz", "novák", "silva", "jansen", "murphy", "popescu", "haddad", "lindqvist", "costa", "weber"}
	for i := range n {
		p.names = append(p.names, fmt.Sprintf("%s.%s%d", first[i%len(first)], last[i/len(first)%len(last)], i/len(first)/len(last)))
		p.addresses = append(p.addresses, fmt.Sprintf("10.%d.%d.%d", p.IntN(8), p.IntN(256), p.IntN(256)))
	}
	return p
}

// login records a login of a random user. It has one or two steps, and occasionally a wrong password.
func (p people) login(b *History, at time.Time) {
	who := p.IntN(len(p.names))
	r := actors.Report{
		Realm: "/staff", Tree: "Login", User: p.names[who], Started: at.Add(-20 * time.Second), At: at, Expires: at.Add(5 * time.Minute), Done: &journey.Done{Success: true},
		Request: &node.Request{ClientIP: p.addresses[who], Headers: map[string][]string{node.TransactionHeader: {fmt.Sprint("0123456789abcdef-", p.IntN(1<<24))}}},
		Visits: []journey.Visit{
			{Tree: "Login", Node: "a4f1e6c0-0001-4000-8000-000000000001", Type: "PageNode", Name: "Name and password", Outcome: "outcome", After: 19 * time.Second},
			{Tree: "Login", Node: "a4f1e6c0-0001-4000-8000-000000000002", Type: "IdentityStoreDecisionNode", Name: "Check", Outcome: "TRUE", After: 20 * time.Second},
		},
	}
	for i := range r.Journey {
		r.Journey[i] = byte(p.Uint32())
	}
	if p.IntN(12) == 0 {
		r.Done, r.FailureText = &journey.Done{}, "wrong password"
		r.Visits[1].Outcome, r.Visits[1].Found = "FALSE", r.FailureText
	}
	if p.IntN(3) == 0 {
		first := r
		first.Done, first.FailureText, first.Visits, first.At = nil, "", r.Visits[:1], at.Add(-10*time.Second)
		b.RecordStep(first)
		r.Visits = r.Visits[1:]
	}
	b.RecordStep(r)
}

// BenchmarkFind measures an operator's queries on one member after a month of logins by 20,000 users.
func BenchmarkFind(b *testing.B) {
	const logins = 1_500_000
	for _, key := range [][]byte{nil, make([]byte, 32)} {
		c := newFakeClock()
		folder := b.TempDir()
		kept := openTestHistory(b, "one", folder, c, func(c *Config) { c.MaxLogins, c.Retention, c.Key = 2_000_000, 30*24*time.Hour, key })
		people := manyPeople(20_000)
		for i := range logins {
			c.now = c.now.Add(30 * 24 * time.Hour / (logins + 1))
			if people.login(kept, c.now); i%3 == 0 {
				kept.flush()
			}
		}
		kept.flush()
		size := int64(0)
		for _, s := range kept.archives() {
			for _, f := range s.files {
				size += f.size
			}
		}
		week := c.now.Add(-7 * 24 * time.Hour)
		for name, q := range map[string]logbook.Query{
			"latest":       {},
			"failed":       {Failed: true},
			"user":         {User: people.names[17]},
			"part of name": {Text: "kowalski4"},
			"nobody":       {Text: "nobody-at-all"},
			"request":      {Text: "0123456789abcdef-17"},
			"address":      {From: netip.MustParsePrefix(people.addresses[17] + "/32")},
			"network":      {From: netip.MustParsePrefix("10.1.7.0/24"), Since: week, Until: week.Add(24 * time.Hour)},
			"realm":        {Within: "/other"},
			"id":           {ID: "ffffffff"},
			"a thousand":   {Text: "anna", Limit: logbook.MaxLimit},
		} {
			q.Limit = max(q.Limit, logbook.DefaultLimit)
			b.Run(fmt.Sprintf("encrypted=%v/%s", key != nil, name), func(b *testing.B) {
				for b.Loop() {
					kept.find(b, q)
				}
				b.ReportMetric(float64(size)/logins, "disk-B/login")
			})
		}
		for _, by := range []logbook.By{logbook.ByJourney, logbook.ByUser} {
			b.Run(fmt.Sprintf("encrypted=%v/count %s", key != nil, by), func(b *testing.B) {
				for b.Loop() {
					if _, err := kept.Count(b.Context(), logbook.Query{}, by); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		if err := kept.Close(); err != nil {
			b.Fatal(err)
		}
	}
}
