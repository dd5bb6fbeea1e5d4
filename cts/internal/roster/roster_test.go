package roster

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cluster/placement"
)

const started = time.Hour // when the leader a of the test tables was elected

// cluster builds a State whose leader is a. servers lists voters as "a+" and non-voters as "b-". alive lists IDs
// such as "a b", or "b@there" for a member whose address is not the default "at-b".
func cluster(servers, alive string) State {
	s := State{Self: "a", Committed: true, Now: started, ElectedAt: started, LastSeen: map[string]time.Duration{}, Lag: map[string]uint64{}}
	for f := range strings.FieldsSeq(servers) {
		id := f[:len(f)-1]
		s.Servers = append(s.Servers, Server{ID: id, Address: "at-" + id, Voter: strings.HasSuffix(f, "+")})
	}
	for f := range strings.FieldsSeq(alive) {
		id, addr, moved := strings.Cut(f, "@")
		if !moved {
			addr = "at-" + id
		}
		s.Peers = append(s.Peers, placement.Member{Store: id, Address: addr})
		s.Lag[id] = 0
	}
	return s
}

func (s State) behind(id string, lag uint64) State      { s.Lag[id] = lag; return s }
func (s State) silent(id string) State                  { delete(s.Lag, id); return s }
func (s State) after(d time.Duration) State             { s.Now += d; return s }
func (s State) seen(id string, ago time.Duration) State { s.LastSeen[id] = s.Now - ago; return s }
func (s State) uncommitted() State                      { s.Committed = false; return s }

func (s State) exited(id string) State { s.Exited = map[string]bool{id: true}; return s }
func (s State) byOperator() State      { s.OperatorPromoted = true; return s }

func (s State) with(change func(*placement.Member), ids ...string) State {
	for i := range s.Peers {
		if slices.Contains(ids, s.Peers[i].Store) {
			change(&s.Peers[i])
		}
	}
	return s
}

func (s State) draining(ids ...string) State {
	return s.with(func(m *placement.Member) { m.Draining = true }, ids...)
}

// zones puts the nth live member into the zone named by the nth letter.
func (s State) zones(letters string) State {
	for i := range s.Peers {
		s.Peers[i].Zone = letters[i : i+1]
	}
	return s
}

func TestIsFormed(t *testing.T) {
	for name, c := range map[string]struct {
		s      State
		expect int
		want   bool
	}{
		"all vote":                        {cluster("a+ b+ c+", "a b c"), 3, true},
		"one is catching up":              {cluster("a+ b+ c-", "a b c").silent("c"), 3, false},
		"one is missing":                  {cluster("a+ b+", "a b"), 3, false},
		"a standby member does not count": {cluster("a+ b+ c-", "a b c").with(func(m *placement.Member) { m.Standby = true }, "c"), 3, false},
		"three of five":                   {cluster("a+ b+ c+ d- e-", "a b c d e"), 5, false},
		"the zones allow only three":      {cluster("a+ b+ c+ d- e-", "a b c d e").zones("xyzxx"), 5, true},
		"one clock is skewed":             {cluster("a+ b+ c-", "a b c").with(func(m *placement.Member) { m.ClockSkewed = true }, "c"), 3, true},
		"a single copy":                   {cluster("a+ b-", "a b").with(func(m *placement.Member) { m.ClockSkewed = true }, "b"), 2, false},
	} {
		if got := DefaultPolicy().IsFormed(c.s, c.expect); got != c.want {
			t.Errorf("%s: IsFormed = %v, want the opposite", name, got)
		}
	}
}

func TestReconcile(t *testing.T) {
	const minute = time.Minute
	gone := func(id, ago string) Change { return Remove{ID: id, Why: "not seen for " + ago} }
	for name, c := range map[string]struct {
		s    State
		want Change
	}{
		"alone":                         {cluster("a+", "a"), nil},
		"alone, gossip knows nobody":    {cluster("a+", ""), nil},
		"a second appears":              {cluster("a+", "a b"), AddNonvoter{"b", "at-b"}},
		"a second is caught up":         {cluster("a+ b-", "a b"), AddVoter{"b", "at-b"}},
		"a second is a little behind":   {cluster("a+ b-", "a b").behind("b", 500), AddVoter{"b", "at-b"}},
		"a second is behind":            {cluster("a+ b-", "a b").behind("b", 501), nil},
		"a second has not said":         {cluster("a+ b-", "a b").silent("b"), nil},
		"a second is gone":              {cluster("a+ b-", "a"), nil},
		"two are two voters":            {cluster("a+ b+", "a b"), nil},
		"a third":                       {cluster("a+ b+ c-", "a b c"), AddVoter{"c", "at-c"}},
		"addition before promotion":     {cluster("a+ b-", "a b c"), AddNonvoter{"c", "at-c"}},
		"addition while one catches up": {cluster("a+ b-", "a b c").behind("b", 9999), AddNonvoter{"c", "at-c"}},
		"a fourth stays a non-voter":    {cluster("a+ b+ c+ d-", "a b c d"), nil},
		"a fourth and a fifth":          {cluster("a+ b+ c+ d- e-", "a b c d e"), AddVoter{"d", "at-d"}},
		"a fifth":                       {cluster("a+ b+ c+ d+ e-", "a b c d e"), AddVoter{"e", "at-e"}},
		"a fifth that is behind":        {cluster("a+ b+ c+ d- e-", "a b c d e").behind("e", 9999), nil},
		"a sixth stays a non-voter":     {cluster("a+ b+ c+ d+ e+ f- g-", "a b c d e f g"), nil},
		"a sixth is added":              {cluster("a+ b+ c+ d+ e+", "a b c d e f"), AddNonvoter{"f", "at-f"}},
		"a change is under way":         {cluster("a+", "a b").uncommitted(), nil},
		"the leader is not a member":    {cluster("b+ c+", "a b c d"), nil},

		"a voter is away for a while":          {cluster("a+ b+ c+", "a b").after(9 * minute), nil},
		"a voter is away, no spare":            {cluster("a+ b+ c+", "a b").after(71 * time.Hour), nil},
		"a voter is away for days":             {cluster("a+ b+ c+", "a b").after(72 * time.Hour), gone("c", "72h0m0s")},
		"a voter may be restarting":            {cluster("a+ b+ c+ d-", "a b d").after(4 * time.Second), nil},
		"a voter is away, a spare":             {cluster("a+ b+ c+ d-", "a b d").after(5 * time.Second), AddVoter{"d", "at-d"}},
		"then the voter is demoted":            {cluster("a+ b+ c+ d+", "a b d").after(5 * time.Second), Demote{"c", "it is down"}},
		"a voter is away, a spare behind":      {cluster("a+ b+ c+ d-", "a b d").behind("d", 9999).after(10 * minute), nil},
		"seen since the election":              {cluster("a+ b+ c+ d-", "a b d").after(11*minute).seen("c", time.Second), nil},
		"one of five is away, a spare":         {cluster("a+ b+ c+ d+ e+ f-", "a b c d f").after(minute), AddVoter{"f", "at-f"}},
		"one of five is away":                  {cluster("a+ b+ c+ d+ e+", "a b c d").after(9 * minute), nil},
		"one of five is gone":                  {cluster("a+ b+ c+ d+ e+", "a b c d").after(10 * minute), Demote{"e", "it is down"}},
		"two of five are away":                 {cluster("a+ b+ c+ d+ e+", "a b c").after(minute), Demote{"d", "it is down"}},
		"two of three are away":                {cluster("a+ b+ c+", "a").after(999 * time.Hour), nil},
		"two of three are away, spares":        {cluster("a+ b+ c+ d- e-", "a d e").after(999 * time.Hour), AddVoter{"d", "at-d"}},
		"one of two is away":                   {cluster("a+ b+", "a").after(999 * time.Hour), nil},
		"a non-voter is away":                  {cluster("a+ b+ c+ d-", "a b c").after(9 * minute), nil},
		"a non-voter is gone":                  {cluster("a+ b+ c+ d-", "a b c").after(10 * minute), gone("d", "10m0s")},
		"a non-voter has exited":               {cluster("a+ b+ c+ d-", "a b c").exited("d").after(minute), gone("d", "1m0s")},
		"the last copy but one is a non-voter": {cluster("a+ b-", "a").after(time.Hour), gone("b", "1h0m0s")},

		"one of three leaves":                 {cluster("a+ b+ c+", "a b c").draining("c"), nil},
		"one of five leaves":                  {cluster("a+ b+ c+ d+ e+", "a b c d e").draining("e"), nil},
		"one of five leaves, with zones":      {cluster("a+ b+ c+ d+ e+", "a b c d e").zones("xyzxy").draining("e"), nil},
		"two of five leave":                   {cluster("a+ b+ c+ d+ e+", "a b c d e").draining("d", "e"), Demote{"d", "it is shutting down"}},
		"a voter leaves, a spare":             {cluster("a+ b+ c+ d-", "a b c d").draining("c"), AddVoter{"d", "at-d"}},
		"the spare leaves too":                {cluster("a+ b+ c+ d-", "a b c d").draining("c", "d"), nil},
		"all leave":                           {cluster("a+ b+ c+ d+ e+", "a b c d e").draining("a", "b", "c", "d", "e"), nil},
		"the leader leaves":                   {cluster("a+ b+ c+ d+", "a b c d").draining("a"), StepDown{}},
		"a dead voter loses its vote first":   {cluster("a+ b+ c+ d+", "a b d").draining("b"), Demote{"c", "it is down"}},
		"the remaining voters are silent":     {cluster("a+ b+ c+ d+", "a b c d").draining("b").silent("c").silent("d"), nil},
		"a standby member":                    {cluster("a+ b+ c-", "a b c").with(func(m *placement.Member) { m.Standby = true }, "c"), nil},
		"a skewed clock":                      {cluster("a+ b+ c-", "a b c").with(func(m *placement.Member) { m.ClockSkewed = true }, "c"), nil},
		"a zone has a majority":               {cluster("a+ b+ c+ d-", "a b c d").zones("xxyz"), AddVoter{"d", "at-d"}},
		"two zones":                           {cluster("a+ b+ c+ d-", "a b c d").zones("xxxy"), nil},
		"five voters would favor a zone":      {cluster("a+ b+ c+ d- e-", "a b c d e").zones("xyzxx"), nil},
		"the third zone is catching up":       {cluster("a+ b+ c- d-", "a b c d").zones("xyxz").silent("d"), nil},
		"four voters promoted by an operator": {cluster("a+ b+ c+ d+", "a b c d").byOperator(), nil},

		"a replaced disk":                         {cluster("a+ b+ c+", "a b x@at-c"), Remove{"c", "member x has taken over its address at-c"}},
		"a replaced disk, the old is removed":     {cluster("a+ b+", "a b x@at-c"), AddNonvoter{"x", "at-c"}},
		"a replaced disk of a non-voter":          {cluster("a+ b+ c+ d-", "a b c x@at-d"), Remove{"d", "member x has taken over its address at-d"}},
		"a replaced disk, too few voters stay":    {cluster("a+ b+", "a x@at-b"), nil},
		"a replaced disk, no majority stays":      {cluster("a+ b+ c+ d+ e+", "a b x@at-c"), nil},
		"a stranger at a living member's address": {cluster("a+ b+ c+", "a b c x@at-c"), nil},
		"a known member at a dead one's address":  {cluster("a+ b+ c+", "a b@at-c"), nil},

		"a voter has moved":            {cluster("a+ b+ c+", "a b c@there"), ChangeAddress{"c", "there", true}},
		"a non-voter has moved":        {cluster("a+ b-", "a b@there"), ChangeAddress{"b", "there", false}},
		"the leader has moved":         {cluster("a+ b+", "a@there b"), ChangeAddress{"a", "there", true}},
		"all have moved":               {cluster("a+ b+", "a@x b@y"), ChangeAddress{"a", "x", true}},
		"one moved where another was":  {cluster("a+ b+ c+", "a b@at-c c@there"), ChangeAddress{"c", "there", true}},
		"two have exchanged addresses": {cluster("a+ b+ c+", "a b@at-c c@at-b"), nil},
		"an address is not known":      {State{Self: "a", Committed: true, Servers: []Server{{"a", "at-a", true}}, Peers: []placement.Member{{Store: "a"}, {Store: "b"}}}, nil},
		"moved before replaced":        {cluster("a+ b+ c+", "a b@at-d x@at-c"), ChangeAddress{"b", "at-d", true}},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := DefaultPolicy().Reconcile(c.s)
			if ok != (c.want != nil) || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %#v, want %#v", got, c.want)
			}
		})
	}
}

func TestVoterLimit(t *testing.T) {
	for name, c := range map[string]struct {
		voters int
		s      State
		want   Change
	}{
		"one":                          {1, cluster("a+ b-", "a b"), nil},
		"two":                          {2, cluster("a+ b-", "a b"), AddVoter{"b", "at-b"}},
		"two, reached":                 {2, cluster("a+ b+ c-", "a b c"), nil},
		"four stays odd":               {4, cluster("a+ b+ c+ d- e-", "a b c d e"), nil},
		"four, reached by an operator": {4, cluster("a+ b+ c+ d+ e-", "a b c d e").byOperator(), nil},
		"seven":                        {7, cluster("a+ b+ c+ d+ e+ f- g-", "a b c d e f g"), AddVoter{"f", "at-f"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := DefaultPolicy()
			p.MaxVoters = c.voters
			if got, ok := p.Reconcile(c.s); ok != (c.want != nil) || got != c.want {
				t.Errorf("got %#v, want %#v", got, c.want)
			}
		})
	}
}

func TestOperatorRemovalAndPromotion(t *testing.T) {
	p := DefaultPolicy()
	for name, c := range map[string]struct {
		wish   func(State, string) (Change, error)
		s      State
		id     string
		want   Change
		refuse string
	}{
		"remove a dead voter":             {p.PlanRemoval, cluster("a+ b+ c+", "a b"), "c", Remove{"c", "requested by an operator"}, ""},
		"remove a dead non-voter":         {p.PlanRemoval, cluster("a+ b-", "a"), "b", Remove{"b", "requested by an operator"}, ""},
		"remove nobody":                   {p.PlanRemoval, cluster("a+ b+ c+", "a b c"), "x", nil, "remove x: no such member"},
		"remove a peer that is no member": {p.PlanRemoval, cluster("a+", "a x").uncommitted(), "x", nil, "no such member"},
		"remove the leader":               {p.PlanRemoval, cluster("a+ b+ c+", "b c"), "a", nil, "is the leader"},
		"remove a living one":             {p.PlanRemoval, cluster("a+ b+ c+", "a b c"), "c", nil, "stop it first"},
		"remove one of two":               {p.PlanRemoval, cluster("a+ b+", "a"), "b", nil, "1 live voter(s) would remain, and at least two"},
		"remove, no majority":             {p.PlanRemoval, cluster("a+ b+ c+ d+ e+", "a b"), "c", nil, "2 of the 4 remaining voters are alive"},
		"remove during a change":          {p.PlanRemoval, cluster("a+ b+ c+", "a b").uncommitted(), "c", nil, "in progress"},

		"promote":                    {p.PlanPromotion, cluster("a+ b+ c-", "a b c"), "c", AddVoter{"c", "at-c"}, ""},
		"promote to an even number":  {p.PlanPromotion, cluster("a+ b+ c+ d-", "a b c d"), "d", AddVoter{"d", "at-d"}, ""},
		"promote a standby member":   {p.PlanPromotion, cluster("a+ b-", "a b").with(func(m *placement.Member) { m.Standby = true }, "b"), "b", nil, "never votes"},
		"promote a skewed member":    {p.PlanPromotion, cluster("a+ b-", "a b").with(func(m *placement.Member) { m.ClockSkewed = true }, "b"), "b", nil, "synchronize"},
		"promote in a full zone":     {p.PlanPromotion, cluster("a+ b+ c+ d-", "a b c d").zones("xyzx"), "d", nil, "loss of zone x"},
		"promote nobody":             {p.PlanPromotion, cluster("a+", "a x"), "x", nil, "promote x: no such member"},
		"promote a voter":            {p.PlanPromotion, cluster("a+ b+", "a b"), "b", nil, "already a voter"},
		"promote a dead one":         {p.PlanPromotion, cluster("a+ b-", "a"), "b", nil, "not alive"},
		"promote one behind":         {p.PlanPromotion, cluster("a+ b-", "a b").behind("b", 777), "b", nil, "777 log entries behind, and the limit is 500"},
		"promote one that is silent": {p.PlanPromotion, cluster("a+ b-", "a b").silent("b"), "b", nil, "not reported its replication progress"},
		"promote beyond the cap":     {p.PlanPromotion, cluster("a+ b+ c+ d+ e+ f-", "a b c d e f"), "f", nil, "the cluster has 5 voters, and the limit is 5"},
		"promote during a change":    {p.PlanPromotion, cluster("a+ b-", "a b").uncommitted(), "b", nil, "in progress"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := c.wish(c.s, c.id)
			if c.refuse == "" {
				if err != nil || got != c.want {
					t.Errorf("got %#v, %v", got, err)
				}
				return
			}
			var r *RefusedError
			if err == nil || !strings.Contains(err.Error(), c.refuse) || errors.Is(err, ErrUnknownMember) == errors.As(err, &r) {
				t.Errorf("got %v, want %s", err, c.refuse)
			}
		})
	}
}

// Example_growth shows one member grow to five, and which of them vote.
func Example_growth() {
	s := cluster("a+", "a b c d e")
	for range 20 {
		c, ok := DefaultPolicy().Reconcile(s)
		if !ok {
			return
		}
		fmt.Printf("%T %v\n", c, c)
		s.Servers = applied(s.Servers, c)
	}
	// Output:
	// roster.AddNonvoter {b at-b}
	// roster.AddNonvoter {c at-c}
	// roster.AddNonvoter {d at-d}
	// roster.AddNonvoter {e at-e}
	// roster.AddVoter {b at-b}
	// roster.AddVoter {c at-c}
	// roster.AddVoter {d at-d}
	// roster.AddVoter {e at-e}
}
