package journeytest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/analysis"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
	"sojourn/internal/textfile"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

var (
	journeyCount = flag.Uint64("journeys", 0, "number of random journeys; 0 selects a sample")
	firstSeed    = flag.Uint64("seed", 0, "seed of the first random journey")
)

const loginsPerJourney = 6

// TestRandomJourneys runs random journeys on the engine, with a client that owns one account and attacks another.
//
//   - If the bypass check passes a journey, the client cannot log in as the victim, except with a stolen
//     remember-me cookie.
//   - Whatever the check reports, the client cannot change the victim's credentials, even with that cookie.
//     The exception is a reported journey with an External Authentication node.
//   - If the client changes anything else in the victim's profile, the check reports a change.
func TestRandomJourneys(t *testing.T) {
	count := *journeyCount
	switch {
	case count > 0:
	case testenv.Slow():
		count = testenv.ChooseSize[uint64](100_000, 2000)
	default:
		count = 80
	}
	suite := newRandomSuite(t)
	r := randomRun{
		t: t, suite: suite, generator: newGenerator(t),
		attacker: newTestAccount(t, suite, attackerName), victim: newTestAccount(t, suite, victimName), completedTypes: map[string]bool{},
	}
	r.app = factor.Devices(r.attacker.variants[2], factor.OATH)[0]
	for i := range count {
		r.attackJourney(*firstSeed + i)
	}
	t.Logf("%d journeys: the check passed %d, and the client completed %d of those; it logged in as the victim in %d of the others",
		count, r.passed, r.passedAndCompleted, r.broken)
	t.Log("types that no login completed:", slices.DeleteFunc(r.generator.names, func(name string) bool { return r.completedTypes[name] }))
	if count >= 1000 && (r.passedAndCompleted < count/6 || r.broken < count/50) {
		t.Error("too few logins succeed, so the test proves little")
	}
}

// randomRun holds the fixtures and the statistics of TestRandomJourneys.
type randomRun struct {
	t                *testing.T
	suite            *Suite
	generator        *generator
	attacker, victim testAccount
	app              factor.Device // the attacker's authenticator app

	passed, passedAndCompleted, broken uint64
	completedTypes                     map[string]bool
}

// scenario holds the circumstances of one login.
type scenario struct {
	attackerVariant, victimVariant int // see testAccount.variants
	stolenCookie, requireMFA       bool
	lenient                        bool // the realm does not require the strongest login for changes
}

func chooseScenario(random *rand.Rand) scenario {
	s := scenario{attackerVariant: pick(random, 1, 2), victimVariant: random.IntN(3), stolenCookie: random.IntN(4) == 0}
	s.lenient = !s.stolenCookie && random.IntN(4) == 0
	s.requireMFA = random.IntN(8) == 0
	return s
}

// attackJourney generates the journey with the given seed, and fails the test if a login violates a property.
func (r *randomRun) attackJourney(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	set := r.generator.generate(random)
	plan, err := journey.Compile(set, mainJourney, r.generator.types)
	must(r.t, err)
	reported := map[analysis.Kind]bool{}
	for _, f := range analysis.Analyze(set, nil, mainJourney, r.generator.types) {
		reported[f.Kind] = true
	}
	delete(reported, analysis.SessionOnly) // the client does not have the victim's session
	template, err := newLocalDriver(r.t.Context(), r.suite, &Case{journey: "Remember"})
	must(r.t, err)
	template.plan = plan
	var completed, entered bool
	for login := range byte(loginsPerJourney) {
		s := chooseScenario(random)
		template.env.JourneyID = journey.ID{2, login}
		c := r.newClient(*template, s, random)
		end, err := c.run(r.t.Context())
		completed = completed || c.hasSucceeded
		entered = entered || c.hasSucceeded && !s.stolenCookie && identity.SameName(end.sessionProperty(node.PropertyUser), victimName)
		before := r.victim.variants[s.victimVariant]
		after := c.sandbox.users.byKey[victimName]
		changed := findChangedCredential(before, after)
		violation := ""
		switch {
		case err != nil && !errors.Is(err, errTooManyEffects):
			violation = "a request failed: " + err.Error()
		case entered && len(reported) == 0:
			violation = "the check passes the journey, but the client logged in as the victim"
		case isVouchedFor(set) && len(reported) > 0:
		case changed != "":
			violation = "the client changed the victim's " + changed
		case !reported[analysis.UnverifiedChange] && !s.stolenCookie && !maps.EqualFunc(before.Attributes, after.Attributes, slices.Equal):
			violation = "the check reports no change, but the victim's profile has changed"
		}
		if violation != "" {
			r.t.Fatalf("%s\nrepeat with -seed %d -journeys 1\n%+v\n%s%s", violation, seed, s, formatJourneys(set), formatLogin(set, c))
		}
		for _, v := range c.visits {
			r.completedTypes[strings.TrimSuffix(set.Nodes[v.Node].Type, "Node")] = true
		}
	}
	r.countJourney(len(reported) == 0, completed, entered)
}

// isVouchedFor reports whether the journey has an External Authentication node, which the engine trusts by design.
func isVouchedFor(set *tree.Set) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(set.Nodes)), func(c tree.Config) bool { return c.Type == "ExternalAuthenticationNode" })
}

func (r *randomRun) countJourney(passed, completed, entered bool) {
	if passed {
		r.passed++
	}
	if passed && completed {
		r.passedAndCompleted++
	}
	if entered {
		r.broken++
	}
}

// newClient resets the sandbox of d, and returns a client for one login in it.
func (r *randomRun) newClient(d localDriver, s scenario, random *rand.Rand) *randomClient {
	sb := d.sandbox
	sb.now = startTime()
	sb.phone = newPhone()
	sb.lastPush = nil
	sb.sentEmails = nil
	sb.chooseResponse = func(request script.Request) httpCall {
		return httpCall{request: request.Method + " " + request.URL, status: 200, body: jsonValue{`{"success": true, "status": "approved"}`}}
	}
	clear(sb.users.byKey)
	sb.users.byKey[attackerName] = r.attacker.variants[s.attackerVariant]
	victim := r.victim.variants[s.victimVariant]
	victim.Attributes = maps.Clone(victim.Attributes)
	sb.users.byKey[victimName] = victim
	sb.cookies[heldCookie] = r.attacker.cookie
	if s.stolenCookie {
		sb.cookies[heldCookie] = r.victim.cookie
	} else if random.IntN(4) == 0 {
		delete(sb.cookies, heldCookie)
	}

	d.env.Settings = new(*d.env.Settings)
	d.env.Settings.Account.StrongestLogin = !s.lenient
	d.testCase = &Case{}
	if s.requireMFA {
		d.testCase.parameters = map[string]textfile.StringList{journey.ParameterRequireMFA: {journey.RequireMFA}}
	}
	d.env.Request.Parameters = toStringLists(d.testCase.parameters)
	return &randomClient{
		localDriver: &d, random: random, session: r.attacker.session, sessionRequests: pick(random, 0, 1, ^uint(0), random.Uint()),
		passwords: []string{passwordOf(attackerName)}, codes: []string{"wrong"}, apps: []factor.Device{r.app},
	}
}

// formatLogin lists the client's requests, and the path that its login took.
func formatLogin(set *tree.Set, c *randomClient) string {
	var text strings.Builder
	for i, request := range c.requests {
		fmt.Fprintf(&text, "%d. %s\n", i+1, request)
	}
	for _, v := range c.visits {
		fmt.Fprintf(&text, "%s (%s) > ", nodeDisplayName(set, v.Tree, v.Node), v.Outcome)
	}
	return text.String()
}
