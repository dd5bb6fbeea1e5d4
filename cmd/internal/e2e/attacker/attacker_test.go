package attacker

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/internal/testenv"
)

var (
	onlySeed = flag.Int("seed", -1, "run only the sequence of this seed, and print its requests")
	rounds   = flag.Int("rounds", 0, "run this many sequences for each realm and mix of authenticators; 3 cover all expected events")
	until    = flag.String("until", "", "stop all realms after a violation that matches this regular expression")
)

// longRounds is the number of rounds with LONG=1.
const longRounds = 20

// TestAttacker runs the sequences. Realms run in parallel. The sequences of a realm run one after the
// other, because they change its MFA policy.
func TestAttacker(t *testing.T) {
	if *onlySeed < 0 && *rounds == 0 {
		testenv.SkipUnlessLong(t, `takes half a minute with -rounds 3, as in ".ci/run faults"`)
	}
	first, end := 0, cmp.Or(*rounds, longRounds)*len(realms)*deviceMixes
	if *onlySeed >= 0 {
		first, end = *onlySeed, *onlySeed+1
	}
	s, covered := startServer(t), &coverage{counts: map[string]int{}}
	created := make([]*realm, len(realms))
	for i, c := range realms {
		if c.users == embedded || s.directory != nil {
			created[i] = s.createRealm(t, c)
		}
	}
	var running sync.WaitGroup
	for i, r := range created {
		running.Go(func() {
			t.Run(fmt.Sprint("realm", i), func(t *testing.T) {
				if r == nil {
					testenv.Missing(t, "the program "+slapdPath)
				}
				for seed := first; seed < end && !covered.hasViolation(*until); seed++ {
					if seed%len(realms) == i {
						runStolenLink(t, s, r, seed, covered)
						runSequence(t, s, r, seed, covered)
					}
				}
			})
		})
	}
	running.Wait()
	if t.Failed() || *onlySeed >= 0 {
		return
	}
	t.Logf("events and their counts:\n%s", covered)
	for _, event := range listExpectedEvents(created) {
		if covered.counts[event] == 0 {
			t.Errorf("expected event never occurred: %s", event)
		}
	}
	for _, message := range listExpectedLogs(s) {
		if !strings.Contains(s.log.String(), message) {
			t.Errorf("violation of %q: the log never said %q", unreadableRule, message)
		}
	}
}

// coverage counts events, so that a test that has stopped reaching a behavior fails.
type coverage struct {
	mu         sync.Mutex
	counts     map[string]int
	violations []string
}

func (c *coverage) count(event string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[event]++
}

func (c *coverage) addViolation(message string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.violations = append(c.violations, message)
}

// hasViolation reports whether a violation matches a regular expression. An empty one matches none.
func (c *coverage) hasViolation(pattern string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return pattern != "" && slices.ContainsFunc(c.violations, regexp.MustCompile(pattern).MatchString)
}

func (c *coverage) String() string {
	var text strings.Builder
	for _, event := range slices.Sorted(maps.Keys(c.counts)) {
		fmt.Fprintf(&text, "%7d %s\n", c.counts[event], event)
	}
	return text.String()
}

func describeJourney(what, release, journey string) string {
	return fmt.Sprintf("%s %s (%s)", what, journey, release)
}

func describeMix(r realmConfig, devices methods) string {
	return fmt.Sprintf("account in %s (%s) with %v", r.users, r.release, devices)
}

// listExpectedEvents returns the events that must happen at least once. Skipped realms are nil.
func listExpectedEvents(created []*realm) (events []string) {
	hasLDAP := !slices.Contains(created, nil)
	for _, a := range slices.Concat(attackerActions, defenderActions) {
		if hasLDAP || !strings.Contains(a.name, "LDAP") {
			events = append(events, a.name)
		}
	}
	for _, r := range slices.DeleteFunc(slices.Clone(created), func(r *realm) bool { return r == nil }) {
		for _, journey := range r.journeys {
			events = append(events, describeJourney("attacker started", r.release, journey), describeJourney("owner completed", r.release, journey))
		}
		for mix := range methods(deviceMixes) {
			events = append(events, describeMix(r.realmConfig, mix*app))
		}
	}
	events = append(events, gotProviderGroup)
	events = append(events, invitationEvents...)
	for _, call := range restCalls {
		events = append(events, "attacker tried to "+call.name)
	}
	changes := []string{changedPassword, changedEmail, removedDevice, replacedCodes, linkedProvider, removedProvider}
	for _, kind := range deviceKinds {
		changes = append(changes, addedDevice(kind))
	}
	for _, party := range []string{"owner", "attacker"} {
		for _, change := range changes {
			events = append(events, party+" "+change)
		}
		for _, client := range oauthClients {
			events = append(events, party+" got tokens of the client "+client)
		}
		events = append(events, party+" got tokens for a grant of type authorization_code", party+" got tokens for a grant of type refresh_token")
		for _, method := range (^methods(0)).list() {
			events = append(events, party+" logged in with "+method)
		}
	}
	for _, source := range []string{holdsLogin, holdsLink, "cookie", "one request"} {
		events = append(events, "attacker logged in with "+source)
	}
	for m := range guessPrompts {
		events = append(events, "attacker guessed correctly too late: "+m.list()[0], "owner logged in between guesses: "+m.list()[0])
	}
	return events
}

// listExpectedLogs returns the messages with which the server must explain unreadable authenticators.
func listExpectedLogs(s *server) []string {
	messages := []string{"cannot be read: check the LDAP directory's access rules, import them unencrypted, or remove them"}
	if s.directory != nil {
		messages = append(messages, "cannot read a user's authenticators from the LDAP directory")
	}
	return messages
}
