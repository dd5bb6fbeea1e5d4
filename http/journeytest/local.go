package journeytest

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/users/identity"
)

// localDriver is a driver that runs a login in this process, in a sandbox.
type localDriver struct {
	suite        *Suite
	testCase     *Case
	sandbox      *sandbox
	plan         *journey.Plan
	env          journey.Env
	login        journey.State
	visits       []journey.Visit
	effectCount  int
	hasSucceeded bool
	failure      string // why the login has failed, as the login history would say
}

// newLocalDriver returns a driver that runs the journey of test case c in this process, with a fake
// clock and in-memory users.
func newLocalDriver(ctx context.Context, s *Suite, c *Case) (*localDriver, error) {
	sb, err := newSandbox(&s.file, c, s.documents, s.catalog, s.runScript)
	if err != nil {
		return nil, err
	}
	d := &localDriver{suite: s, testCase: c, sandbox: sb}
	settings, err := s.catalog.Settings(ctx, s.file.Realm)
	if err != nil {
		return nil, err
	}
	if len(c.settings) > 0 {
		if s.resolved[c] == nil {
			resolved, err := c.settings.resolve(settings.IdentityProviders)
			if err != nil {
				return nil, fmt.Errorf("settings: %w", err)
			}
			s.resolved = map[*Case]*realm.Settings{c: resolved}
		}
		settings = s.resolved[c]
	}
	plan, err := s.catalog.CurrentPlan(ctx, s.file.Realm, c.journey)
	if err != nil {
		return nil, err
	}
	d.plan = plan.Plan
	d.env = journey.Env{
		Now: sb.now, Rand: sb.random, Settings: settings, JourneyID: journey.ID{1}, SuspendIDs: fakeSuspendedIDs{}, LoginPage: loginOrigin + "/",
		Request: &node.Request{Locales: []string{"en"}, Parameters: toStringLists(c.parameters), Headers: toStringLists(c.headers), ClientIP: "192.0.2.1"},
	}
	if c.signedInUser != "" {
		d.env.Request.Session = map[string]string{ // simulate a session from a password login just now
			node.PropertyUser: c.signedInUser, session.PropertyAuthTime: sb.now.Format(time.RFC3339),
			session.PropertyMethods: account.Methods{}.With(account.Password, sb.now).String(),
		}
	}
	return d, nil
}

func toStringLists(all map[string]textfile.StringList) map[string][]string {
	out := make(map[string][]string, len(all))
	for name, values := range all {
		out[name] = values
	}
	return out
}

// fakeSuspendedIDs generates predictable IDs for suspended logins.
type fakeSuspendedIDs struct{}

func (fakeSuspendedIDs) DeriveID(_ journey.ID, step uint32, _ [16]byte) journey.SuspendedID {
	return journey.SuspendedID(fmt.Sprintf("%027d", step))
}

func (d *localDriver) start(ctx context.Context) (reply, error) {
	return d.runStep(ctx, func() (journey.State, journey.Step, error) { return journey.Start(d.plan, d.env, false, nil) })
}

// answer submits answers to the current callbacks. If a PollingWaitCallback asked the client to
// wait, it first advances the fake clock by the wait time.
func (d *localDriver) answer(ctx context.Context, answers []callback.Answer) (reply, error) {
	for _, c := range d.login.Asked.Callbacks {
		if waitTime, _ := c.Out("waitTime").(string); c.Type == callback.PollingWait {
			if wait, err := strconv.Atoi(waitTime); err == nil {
				d.sandbox.now = d.sandbox.now.Add(time.Duration(wait) * time.Millisecond)
			}
		}
	}
	return d.advance(ctx, journey.Input{Answers: answers})
}

// resume continues a suspended login, as if the user had opened the emailed link. If inOtherBrowser
// is true, the request carries no existing session.
func (d *localDriver) resume(ctx context.Context, inOtherBrowser bool) (reply, error) {
	if inOtherBrowser {
		d.env.Request.Session = nil
	}
	return d.advance(ctx, journey.Input{Resumed: true})
}

func (d *localDriver) advance(ctx context.Context, in journey.Input) (reply, error) {
	return d.runStep(ctx, func() (journey.State, journey.Step, error) { return journey.Advance(d.plan, d.login, in, d.env) })
}

// runStep advances the login by calling the function step, and performs the actions that its nodes
// request, such as sending email, against the test's fakes. It then encodes and decodes the login's
// state, as a server does between requests.
func (d *localDriver) runStep(ctx context.Context, step func() (journey.State, journey.Step, error)) (reply, error) {
	once := effect.Invocation{Journey: d.env.JourneyID, Step: d.login.Step, Expires: startTime().Add(time.Hour), Lockout: d.env.Settings.Lockout}
	if d.testCase.settings != nil {
		once.Passwords = d.env.Settings.Passwords
	}
	if err := ctx.Err(); err != nil {
		return reply{}, err
	}
	d.env.Now = d.sandbox.now
	var scriptErr error // most recent script error; the node may have turned it into an outcome
	d.env.RunEffect = func(current *journey.State, request any) (any, time.Time, error) {
		if d.effectCount++; d.effectCount > maxEffects {
			return nil, d.sandbox.now, errTooManyEffects
		}
		if err := ctx.Err(); err != nil {
			return nil, d.sandbox.now, err
		}
		once.Authorize = func(user identity.Identity, changes account.Changes) error {
			return current.AuthorizeChange(d.plan, d.env, user, changes)
		}
		once.VerifiedEmail = current.Login.VerifiedEmail
		result, err := d.sandbox.runner.Run(ctx, once, d.suite.file.Realm, request)
		if scripted, ok := result.(node.ScriptResult); ok && scripted.Err != nil {
			scriptErr = scripted.Err
		}
		once.Index++
		return result, d.sandbox.now, err
	}
	state, next, err := step()
	if err != nil {
		return reply{}, err
	}
	d.visits = append(d.visits, state.Visits()...)
	done, ended := next.(journey.Done)
	if scriptErr != nil && done.Err == nil {
		fmt.Fprintf(&d.sandbox.log, "%v: the node continued with another outcome\n", scriptErr)
	}
	if ended {
		d.login, d.hasSucceeded = state, done.Success
		end := reply{result: resultFailure, message: done.Message, cause: done.Err}
		if done.Success {
			end.result, end.sessionProperty = resultSuccess, done.Session.Property
		} else {
			d.failure = done.ExplainFailure(state.Visits()).Text
		}
		return end, nil
	}
	raw, err := state.Encode(journey.FormatWithLogin)
	if err != nil {
		return reply{}, err
	}
	if d.login, err = journey.Decode(raw); err != nil {
		return reply{}, err
	}
	_, suspended := next.(journey.Suspended)
	return reply{callbacks: d.login.Asked.Callbacks, header: d.login.Asked.Header, suspended: suspended}, nil
}

func (d *localDriver) stateValue(key string) (any, error) { return d.login.Values.Get(key), nil }

// checkSideEffects compares the HTTP calls, emails, stored users, session properties and node state
// with the test case's expectations. It returns a message for each difference.
func (d *localDriver) checkSideEffects(end reply) []string {
	failures := d.sandbox.checkExpectations(d.testCase)
	for _, name := range sortedKeys(d.testCase.wantSession) {
		if end.sessionProperty == nil {
			return append(failures, "session: no session was created")
		}
		if got, want := end.sessionProperty(name), d.testCase.wantSession[name]; got != want {
			failures = append(failures, fmt.Sprintf("session: %s is %q, expected %q", name, got, want))
		}
	}
	for _, key := range sortedKeys(d.testCase.wantState) {
		failures = append(failures, diffValues("state: "+key, d.login.Values.Get(key), d.testCase.wantState[key].any)...)
	}
	return failures
}
