package analysis_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/analysis"
	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Logins attack targetUser. A client with the session of otherUser owns that account, and can add or remove its
// authenticator app at any time.
const (
	targetUser  = "bob"
	otherUser   = "cy"
	unknownUser = "zed"
)

// randomNode returns the definition of node i of a journey with the given number of nodes. Each
// decision follows a prompt, so that one choice per request reaches all outcomes.
func randomNode(random *rand.Rand, i, size int, mayCall bool) string {
	next := func() string {
		if random.IntN(2) == 0 && i+1 < size {
			return fmt.Sprint("n", i+1)
		}
		return []string{"S", "S", "F", fmt.Sprint("n", random.IntN(size))}[random.IntN(4)]
	}
	other := func() string { return []string{"F", "F", next()}[random.IntN(3)] }
	switch kind := random.IntN(9); {
	case kind == 0:
		return fmt.Sprintf("n%d name %s", i, next())
	case kind == 1:
		return fmt.Sprintf("n%d ask %s false=%s", i, next(), next())
	case kind == 2:
		return fmt.Sprintf("n%d secret d%[1]d; d%[1]d find %s false=%s", i, next(), other())
	case kind == 3:
		return fmt.Sprintf("n%d secret d%[1]d; d%[1]d password %s false=%s", i, next(), other())
	case kind <= 5 && i > 0:
		return fmt.Sprintf("n%d secret d%[1]d; d%[1]d totp %s failureOutcome=%s notRegisteredOutcome=%s", i, next(), other(), other())
	case kind == 6 && mayCall:
		return fmt.Sprintf("n%d secret d%[1]d; d%[1]d @Inner %s false=%s", i, next(), other())
	}
	return fmt.Sprintf("n%d name+secret d%[1]d; d%[1]d password %s false=%s", i, next(), other())
}

// randomVersions returns a random journey with an inner journey, and a copy with one other node.
func randomVersions(random *rand.Rand) (earlier, current string) {
	const mainSize, innerSize = 4, 2
	generate := func(i int) string {
		if i < mainSize {
			return randomNode(random, i, mainSize, true)
		}
		return randomNode(random, i-mainSize, innerSize, false)
	}
	var lines []string
	for i := range mainSize + innerSize {
		lines = append(lines, generate(i))
	}
	if random.IntN(2) == 0 { // few random journeys require two factors
		lines[0] = "n0 name+secret d0; d0 password n1 false=F"
		lines[1] = "n1 secret d1; d1 totp n2 failureOutcome=F notRegisteredOutcome=" + []string{"F", "n2", "n3"}[random.IntN(3)]
	}
	format := func() string {
		return "Main:" + strings.Join(lines[:mainSize], ";") + "| Inner:" + strings.Join(lines[mainSize:], ";")
	}
	earlier = format()
	changed := random.IntN(mainSize)
	lines[changed] = generate(changed)
	return earlier, format()
}

// world specifies the users of an exhaustive run.
type world struct {
	hasApp  bool
	session string // the user of the request's session, if any
}

// env returns the environment of one request, in which checks pass or fail as specified.
func (w world) env(set *tree.Set, pass bool, before evidence) journey.Env {
	settings := realm.DefaultSettings()
	settings.Lockout.Enabled = false
	env := journey.Env{Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Settings: &settings, Request: &node.Request{}, Rand: rand.NewChaCha8([32]byte{})}
	if w.session != "" {
		env.Request.Session = map[string]string{node.PropertyUser: w.session}
	}
	verdict := func(name string) identity.Verdict {
		if pass && name != "" && name != unknownUser {
			return identity.Match
		}
		return identity.Mismatch
	}
	env.RunEffect = func(s *journey.State, effect any) (any, time.Time, error) {
		switch e := effect.(type) {
		case node.Authenticate:
			return node.AuthenticateResult{Verdict: verdict(e.User), Identity: w.user(e.User, pass)}, env.Now, nil
		case node.VerifyProof:
			return node.ProofResult{Verdict: verdict(e.User), Identity: w.user(e.User, pass)}, env.Now, nil
		case node.Lookup:
			searches := set.Nodes[s.Frames[len(s.Frames)-1].Node].Type == "IdentifyExistingUserNode"
			isKnown := e.User == targetUser && (before.count() > 0 || !before.enteredName)
			if e.User == unknownUser || !pass && searches && !isKnown {
				return node.UserResult{}, env.Now, nil
			}
			return node.UserResult{OK: true, Identity: w.user(e.User, pass)}, env.Now, nil
		}
		return nil, env.Now, errors.New("unexpected effect")
	}
	return env
}

func (w world) user(name string, otherHasApp bool) identity.Identity {
	user := identity.Identity{Name: name}
	if name == otherUser && otherHasApp || name == targetUser && w.hasApp {
		user.Attributes = map[string][]string{string(factor.OATH): {`{"uuid":"2","sharedSecret":"00"}`}}
	}
	return user
}

func answer(asked []callback.Callback, name string, pass bool) journey.Input {
	var in journey.Input
	for _, c := range asked {
		a := callback.Answer{Type: c.Type}
		switch {
		case len(c.Input) == 0:
		case c.Type != callback.Confirmation:
			a.Values = []any{name}
		case pass || asked[0].Type == callback.Name:
			a.Values = []any{0.0}
		default:
			a.Values = []any{1.0}
		}
		in.Answers = append(in.Answers, a)
	}
	return in
}

// evidence holds the credentials of the target that a login has needed so far.
type evidence struct{ password, totp, session, enteredName bool }

// after adds what the engine has recorded in s. The session counts if a node has identified its user.
func (e evidence) after(s journey.State) evidence {
	if s.Login.User == targetUser {
		e.password = e.password || s.Login.Methods.Has(account.Password)
		e.totp = e.totp || s.Login.Methods.Has(account.TOTP)
	}
	e.session = e.session || s.Ending.User == targetUser && !e.enteredName
	return e
}

func (e evidence) count() int {
	return len(slices.DeleteFunc([]bool{e.password, e.totp, e.session}, func(used bool) bool { return !used }))
}

// runExhaustively runs the engine with all answers in all states. It returns the fewest credentials
// of a successful login in each world that has one.
func runExhaustively(t *testing.T, set *tree.Set) map[world]int {
	t.Helper()
	plan, err := journey.Compile(set, "Main", types)
	if err != nil {
		t.Fatal(err)
	}
	fewest := map[world]int{}
	for _, w := range []world{{false, ""}, {false, targetUser}, {false, otherUser}, {true, ""}, {true, targetUser}, {true, otherUser}} {
		names := []string{targetUser, unknownUser}
		if w.session == otherUser {
			names = []string{targetUser, otherUser}
		}
		seen := map[string]bool{}
		var explore func(journey.State, journey.Step, evidence, error)
		explore = func(s journey.State, step journey.Step, used evidence, err error) {
			if err != nil {
				t.Fatal(err)
			}
			used = used.after(s)
			if done, ended := step.(journey.Done); ended && done.Success && s.User() == targetUser {
				if known, exists := fewest[w]; !exists || used.count() < known {
					fewest[w] = used.count()
				}
			}
			ask, asks := step.(journey.Ask)
			key := fmt.Sprintf("%v %q %q %q %v", s.Frames, s.Values.GetString(node.KeyUsername), s.Ending.User, s.Login.User, used)
			if !asks || seen[key] {
				return
			}
			seen[key] = true
			used.enteredName = used.enteredName || ask.Callbacks[0].Out("prompt") == "User Name"
			for _, name := range names {
				for _, pass := range []bool{true, false} {
					next, step, err := journey.Advance(plan, s, answer(ask.Callbacks, name, pass), w.env(set, pass, used))
					explore(next, step, used, err)
				}
			}
		}
		s, step, err := journey.Start(plan, w.env(set, true, evidence{}), false, nil)
		explore(s, step, evidence{}, err)
	}
	return fewest
}

// isWeaker reports whether some world needs fewer credentials than before.
func isWeaker(before, after map[world]int) bool {
	for w, count := range after {
		required, existed := before[w]
		if !existed && len(before) > 0 {
			required = slices.Min(slices.Collect(maps.Values(before)))
		}
		if count < required {
			return true
		}
	}
	return false
}

// The most severe finding for a random change of a journey must match what the engine does.
func TestAnalysisAgreesWithExhaustiveRuns(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	journeys := testenv.ChooseSize[uint64](1000, 80)
	verdicts := map[string]uint64{}
	for seed := range journeys {
		earlierText, currentText := randomVersions(rand.New(rand.NewPCG(seed, 47)))
		earlier, current := parseJourneys(earlierText), parseJourneys(currentText)
		before, after := runExhaustively(t, earlier), runExhaustively(t, current)
		want := "safe"
		switch {
		case slices.Contains(slices.Collect(maps.Values(after)), 0):
			want = "no credential"
		case isWeaker(before, after):
			want = "fewer"
		}
		got, findings := "safe", analysis.Analyze(current, earlier, "Main", types)
		switch {
		case slices.ContainsFunc(findings, func(f analysis.Finding) bool { return f.Kind != analysis.FewerCredentials }):
			got = "no credential"
		case len(findings) > 0:
			got = "fewer"
		}
		if verdicts[want]++; got != want {
			t.Errorf("seed %d: the analysis found %q (%s), the engine %q\nearlier %v %s\ncurrent %v %s", seed, got, describe(findings), want, before, earlierText, after, currentText)
		}
	}
	t.Log(verdicts)
	for _, verdict := range []string{"safe", "no credential", "fewer"} {
		if verdicts[verdict] < journeys/30 {
			t.Errorf("only %d journeys are %q, so the comparison proves little", verdicts[verdict], verdict)
		}
	}
}
