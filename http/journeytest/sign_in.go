package journeytest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// maxSignInPages limits the pages of an automatic login.
const maxSignInPages = 12

// Admission is the result of an automatic login.
type Admission string

// The results of an automatic login. It is Unknown if it depends on something that the sandbox cannot run or answer.
const (
	Admitted Admission = "admitted"
	Stopped  Admission = "stopped"
	Unknown  Admission = "unknown"
)

// SignIn is the automatic login of one test user.
type SignIn struct {
	Admission Admission
	// Reason is empty if the user was admitted.
	Reason string
	// IsError is true if an error has stopped the user, such as an exception in a script.
	IsError bool

	// guesses describes the callbacks that kept their default, because the sandbox knows no answer.
	guesses []string
}

// automaticLogins signs the test users in to one version of a journey.
type automaticLogins struct {
	runner *Runner
	trial  *Trial
	suite  *Suite
	// gap says what the logins have needed so far that only the server has.
	gap string
}

func (r *Runner) newAutomaticLogins(subject Subject) (*automaticLogins, error) {
	t, err := newTrial(subject, Attempt{})
	if err != nil {
		return nil, err
	}
	a := &automaticLogins{runner: r, trial: t}
	variables := map[string]string{"am.server.fqdn": loginHost} // a server provides it by itself
	maps.Copy(variables, t.file.variables)
	t.file.variables = variables
	t.file.onGap = func(gap string) { a.gap = gap }
	a.suite, err = newSuite(t.file, tree.Export{Journeys: subject.Journeys}, r.runScript)
	return a, err
}

// signIn runs a login in which the user answers each page correctly.
func (a *automaticLogins) signIn(ctx context.Context, user User) SignIn {
	d, err := newLocalDriver(ctx, a.suite, &a.trial.recorded)
	if err != nil {
		return SignIn{Admission: Unknown, Reason: a.runner.explainStop(ctx, err)}
	}
	var unanswered string
	d.sandbox.chooseResponse = func(r script.Request) httpCall {
		call := a.trial.respondTo(r)
		if call.unreachable {
			unanswered = "the sandbox does not send " + truncate(call.request, maxTextBytes)
		}
		return call
	}
	result := SignIn{Admission: Stopped}
	var mismatch string
	current, err := d.start(ctx)
	for pages := 0; err == nil && mismatch == "" && current.result == "" && pages < maxSignInPages; pages++ {
		s, guesses := d.answerAs(user, current)
		result.guesses = append(result.guesses, guesses...)
		current, mismatch, err = s.run(ctx, d, current, false)
	}
	switch gap := cmp.Or(unanswered, a.gap, mismatch); {
	case err != nil:
		return SignIn{Admission: Unknown, Reason: a.runner.explainStop(ctx, err)}
	case gap != "":
		return SignIn{Admission: Unknown, Reason: gap}
	case current.result == resultSuccess:
		result.Admission = Admitted
	case current.result == resultFailure:
		result.Reason = truncate(d.failure, maxTextBytes)
		result.IsError = current.cause != nil && !journey.IsRefusal(current.cause)
	default:
		result.Reason = "the login does not end: " + truncate(current.String(), maxTextBytes)
	}
	return result
}

// answerAs returns the step with which a user completes the current page, and the callbacks for which it has no answer.
func (d *localDriver) answerAs(user User, current reply) (s step, guesses []string) {
	if current.suspended {
		return step{resume: true}, nil
	}
	hasPassword := slices.ContainsFunc(current.callbacks, func(c callback.Callback) bool { return c.Type == callback.Password })
	for _, c := range current.callbacks {
		prompt := strings.ToLower(callbackPrompt(c))
		var shortcuts []shortcut // the first one of each kind leads to success
		index := len(s.answers)
		if c.Interactive() {
			s.answers = append(s.answers, answer{keepDefault: true})
			shortcuts = d.listAnswerShortcuts(c, index)
		}
		switch {
		case c.Type == callback.HiddenValue && len(shortcuts) > 0 && hasPassword: // a passkey is only an alternative
		case len(shortcuts) > 0:
			shortcuts[0].apply(&s)
		case c.Type == callback.Redirect:
			listProviderShortcuts()[0].apply(&s)
		case c.Type == callback.PollingWait && len(d.listPhoneShortcuts(current.callbacks)) > 0:
			d.listPhoneShortcuts(current.callbacks)[0].apply(&s)
		case c.Type == callback.CreatePassword, c.Type == callback.Password && strings.Contains(prompt, "password"):
			s.answers[index] = answer{literal: user.Password}
		case c.Type == callback.CreateUsername, c.Type == callback.Name && strings.Contains(prompt, "name"):
			s.answers[index] = answer{literal: user.Name}
		case c.Interactive() || c.Type == callback.PollingWait:
			guesses = append(guesses, string(c.Type)+" "+callbackPrompt(c))
		}
	}
	return s, guesses
}
