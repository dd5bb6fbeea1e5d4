package journeytest

import (
	"context"
	"slices"
	"strings"
)

// maxSignInUsers limits the test users of a Comparison, because a test file can add any number.
const maxSignInUsers = 12

// Comparison holds the logins of each test user before and after a change of a journey.
type Comparison []UserComparison

// UserComparison holds the logins of one test user. Before is zero if the journey is new.
type UserComparison struct {
	User          User
	Before, After SignIn
}

// Verdict says what a change of a journey does to the test users.
type Verdict int

// The verdicts, from the best to the worst.
const (
	StopsNone     Verdict = iota // some users are admitted, and among them are all who were admitted before
	UnknownEffect                // no other verdict is certain
	StopsSome                    // at least one user who was admitted before is stopped
	StopsAll                     // some users were admitted before, and all of them are stopped
)

// Verdict returns the effect of the change.
func (c Comparison) Verdict() Verdict {
	after := map[Admission]int{} // of those who were admitted before
	for _, u := range c {
		if u.Before.Admission == Admitted {
			after[u.After.Admission]++
		}
	}
	admitsAnyone := slices.ContainsFunc(c, func(u UserComparison) bool { return u.After.Admission == Admitted })
	switch {
	case after[Stopped] > 0 && after[Admitted]+after[Unknown] == 0:
		return StopsAll
	case after[Stopped] > 0:
		return StopsSome
	case after[Unknown] > 0 || !admitsAnyone:
		return UnknownEffect
	}
	return StopsNone
}

// CompareSignIns signs each test user in to two versions of a journey. before has no journeys if the journey is new.
func (r *Runner) CompareSignIns(ctx context.Context, before, after Subject) (c Comparison, err error) {
	err = r.runWithinLimits(ctx, func(ctx context.Context) error {
		changed, err := r.newAutomaticLogins(after)
		if err != nil {
			return err
		}
		var earlier *automaticLogins
		if len(before.Journeys) > 0 {
			if earlier, err = r.newAutomaticLogins(before); err != nil {
				return err
			}
		}
		for _, user := range changed.trial.Users[:min(len(changed.trial.Users), maxSignInUsers)] {
			u := UserComparison{User: user, After: changed.signIn(ctx, user)}
			if earlier != nil {
				u.Before = earlier.signIn(ctx, user)
			}
			u.After = u.After.discountGuesses(u.Before)
			u.Before = u.Before.discountGuesses(SignIn{})
			if earlier != nil && !earlier.trial.recorded.forceStart && changed.trial.recorded.forceStart {
				u.After = SignIn{Admission: Stopped, Reason: "the journey is disabled, or runs only as an inner journey"}
			}
			c = append(c, u)
		}
		return nil
	})
	return c, err
}

// discountGuesses makes the result unknown if the user may have been stopped only because the sandbox had to guess an
// answer. A guess with which the earlier login was admitted counts as correct.
func (s SignIn) discountGuesses(earlier SignIn) SignIn {
	for _, guess := range s.guesses {
		if s.Admission == Stopped && (earlier.Admission != Admitted || !slices.Contains(earlier.guesses, guess)) {
			return SignIn{Admission: Unknown, Reason: "the sandbox cannot answer " + truncate(strings.TrimSpace(guess), maxTextBytes)}
		}
	}
	return s
}
