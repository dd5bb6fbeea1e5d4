package builtin

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/nodes"
	"sojourn/actors/script/machine"
	"sojourn/actors/tree"
	"sojourn/http/journeytest"
	"sojourn/internal/testenv"
)

// fillPage answers a page as user would. random chooses among options and shortcuts. If it is nil,
// the first ones are chosen.
func fillPage(trial *journeytest.Trial, user journeytest.User, random *rand.Rand) (action journeytest.Action) {
	choose := func(n int) int {
		if random == nil {
			return 0
		}
		return random.IntN(n)
	}
	for _, c := range trial.Page.Callbacks {
		var values []any
		for _, input := range c.Input {
			values = append(values, input.Value)
		}
		switch options := c.Options(); {
		case len(options) > 0 && (random != nil || len(trial.Shortcuts) == 0):
			values[0] = options[choose(len(options))].Value
		case c.Type == callback.Name:
			values[0] = user.Name
		case c.Type == callback.Password:
			values[0] = []string{user.Password, user.Password, "wrong"}[choose(3)]
		case c.Type == callback.CreatePassword:
			values[0] = "A-new-password-1"
		case c.Type == callback.CreateUsername:
			values[0] = "newcomer"
		case c.Type == callback.StringAttribute:
			values[0] = user.Email
			if trial.Attempt.SignedIn != "" || choose(2) == 1 {
				values[0] = "other@example.com"
			}
		case c.Type == callback.ProviderChoice:
			values[0] = "google"
		}
		action.Answers = append(action.Answers, callback.Answer{Type: c.Type, Values: values})
	}
	if len(trial.Shortcuts) > 0 {
		action.Shortcut = trial.Shortcuts[choose(len(trial.Shortcuts))]
	}
	if trial.Attempt.SignedIn != "" && trial.Page.Callbacks[0].Type == callback.Redirect {
		action.Shortcut = "Sign in at the identity provider as a new user" // the linked account is someone else's
	}
	return action
}

// recordLogins returns a test file with two logins on the subject's journey. If isThorough is true,
// it adds logins by each test user, and some with random choices.
func recordLogins(t *testing.T, subject journeytest.Subject, isThorough bool) (tests string, hasSucceeded bool) {
	t.Helper()
	limits := machine.DefaultLimits()
	limits.Time = time.Minute // the CPU time of the whole process counts, including that of parallel tests
	runner := journeytest.NewRunner(limits.Run, time.Hour)
	try := func(attempt journeytest.Attempt) *journeytest.Trial {
		trial, err := runner.Try(t.Context(), subject, attempt)
		if err != nil || trial.Stopped != "" {
			t.Fatalf("%+v: %v, %+v", attempt, err, trial)
		}
		return trial
	}
	type login struct {
		user       journeytest.User
		isSignedIn bool
		random     *rand.Rand
	}
	users := try(journeytest.Attempt{}).Users
	logins := []login{{user: users[0]}, {user: users[0], isSignedIn: true}}
	for i := 0; isThorough && i < len(users); i++ {
		random := rand.New(rand.NewPCG(uint64(i), 0)) //nolint:gosec // a seeded walk
		logins = append(logins, login{user: users[i]}, login{users[i], i%2 == 0, random})
	}
	for i, l := range logins {
		var attempt journeytest.Attempt
		if l.isSignedIn {
			attempt.SignedIn = l.user.Name
		}
		trial := try(attempt)
		for step := 0; step < 7 && trial.Page != nil; step++ {
			attempt.Actions = append(trial.Attempt.Actions, fillPage(trial, l.user, l.random))
			trial = try(attempt)
		}
		hasSucceeded = hasSucceeded || trial.End != nil && trial.End.Success
		saving := subject
		saving.Tests = tests
		trial, err := runner.Try(t.Context(), saving, trial.Attempt)
		if err == nil {
			tests, err = trial.AppendCase(fmt.Sprint(l.user.Name, " ", i))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return tests, hasSucceeded
}

// Logins that are recorded in the console pass in "sojourn journeys test", with the exported journeys.
func TestRecordedLoginsPass(t *testing.T) {
	testenv.SkipUnlessSlow(t, "takes every built-in journey through the console")
	checkRecordedLogins(t, false)
}

func TestRecordedLoginsOfAllUsersPass(t *testing.T) {
	testenv.SkipUnlessLong(t, "records about 300 logins")
	checkRecordedLogins(t, true)
}

func checkRecordedLogins(t *testing.T, isThorough bool) {
	t.Helper()
	isTested := map[string]bool{}
	for _, f := range Files() {
		export, err := LoadJourneys(f.Name)
		if err != nil {
			t.Fatal(err)
		}
		for i, j := range export.Journeys {
			if j.UsesIdentityProviders() {
				export.Journeys[i].Providers = map[string]json.RawMessage{
					"google": json.RawMessage(`{"_type":{"_id":"oidcConfig"},"clientId":"c","issuer":"https://provider.example.com"}`),
				}
			}
		}
		for i, j := range export.Journeys {
			if isTested[j.Tree.Name] {
				continue
			}
			isTested[j.Tree.Name] = true
			t.Run(j.Tree.Name, func(t *testing.T) {
				all := append(slices.Delete(slices.Clone(export.Journeys), i, i+1), j)
				tests, hasSucceeded := recordLogins(t, journeytest.Subject{Realm: "/staff", Journeys: all}, isThorough)
				if isThorough && !hasSucceeded && !j.Tree.InnerOnly {
					t.Errorf("no login has succeeded:\n%s", tests)
				}
				runExported(t, tests, all)
			})
		}
	}
}

// runExported runs a test file as the command does, against an export file of journeys.
func runExported(t *testing.T, tests string, journeys []tree.Journey) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	raw, err := tree.EncodeExport(journeys, tree.ExportMeta{}, nodes.Builtin())
	must(err)
	export, err := tree.DecodeExport(raw)
	must(err)
	f, err := journeytest.ParseFile([]byte(tests))
	must(err)
	suite, err := journeytest.New(f, export)
	must(err)
	for i := range f.Cases {
		if result, err := suite.Run(t.Context(), &f.Cases[i]); err != nil || len(result.Failures) > 0 {
			t.Fatalf("%s: %v, %q in\n%s", result.Name, err, result.Failures, tests)
		}
	}
}
