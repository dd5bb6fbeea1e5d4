package journeytest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
)

// maxSignInUsers limits the test users of a Comparison, because a test file can add any number.
const maxSignInUsers = 12

const reasonCannotStart = "the journey is disabled, or runs only as an inner journey"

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
		trial, err := newTrial(after, Attempt{})
		if err != nil {
			return err
		}
		users := trial.Users[:min(len(trial.Users), maxSignInUsers)]
		changed, err := r.signInAll(ctx, after, users)
		if err != nil {
			return err
		}
		earlier := make([]SignIn, len(users))
		if len(before.Journeys) > 0 {
			if earlier, err = r.signInAll(ctx, before, users); err != nil {
				return err
			}
		}
		for i, user := range users {
			u := UserComparison{User: user, Before: earlier[i].discountGuesses(SignIn{}), After: changed[i].discountGuesses(earlier[i])}
			if len(before.Journeys) > 0 && before.tree().Enabled && !before.tree().InnerOnly && trial.recorded.forceStart {
				u.After = SignIn{Admission: Stopped, Reason: reasonCannotStart}
			}
			c = append(c, u)
		}
		return nil
	})
	return c, err
}

// signInAll signs each user in to a journey. The sandbox is deterministic, so it reuses the result of an identical
// call, such as that for the published version while a draft is edited. It does not reuse errors and unknown results,
// which a busy server can cause.
func (r *Runner) signInAll(ctx context.Context, subject Subject, users []User) (results []SignIn, err error) {
	input, err := json.Marshal([]any{subject, users})
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(input)
	r.mu.Lock()
	results = r.signIns[key]
	r.mu.Unlock()
	if results != nil {
		return results, nil
	}
	logins, err := r.newAutomaticLogins(subject)
	if err != nil {
		return nil, err
	}
	for _, user := range users {
		results = append(results, logins.signIn(ctx, user))
	}
	if !slices.ContainsFunc(results, func(s SignIn) bool { return s.IsError || s.Admission == Unknown }) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.signIns.Put(key, results, maxCachedSignIns)
	}
	return results, nil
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

// TrySignIn reports whether a journey admits any test user. If it does not admit the user who has only a password,
// the result has a Reason even if others are admitted.
func (r *Runner) TrySignIn(ctx context.Context, subject Subject) SignIn {
	if t := subject.tree(); !t.Enabled || t.InnerOnly {
		return SignIn{Admission: Stopped, Reason: reasonCannotStart}
	}
	users, err := r.CompareSignIns(ctx, Subject{}, subject)
	if err != nil {
		return SignIn{Admission: Unknown, Reason: r.explainStop(ctx, err)}
	}
	plain := users[0].After
	if i := slices.IndexFunc(users, func(u UserComparison) bool { return u.After.Admission == Admitted }); i > 0 {
		return SignIn{Admission: Admitted, Reason: "a password is not enough, but it admits the test user with: " + strings.Join(users[i].User.Features, ", ")}
	}
	if i := slices.IndexFunc(users, func(u UserComparison) bool { return u.After.Admission == Unknown }); i >= 0 && plain.Admission == Stopped {
		return users[i].After
	}
	return plain
}
