package journey

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// Do has an effect done, and notes what it tells of the journey's user. It implements node.World.
func (r *run) Do(effect any) any {
	r.recordVerification()
	switch {
	case r.outage != nil, r.halt != nil:
		return nil
	case r.env.World == nil:
		r.outage = ErrOutside
		return nil
	}
	r.lentBySession()
	result, now, err := r.env.World(&r.s, effect)
	if err != nil {
		if IsRefusal(err) {
			r.halt = err
		} else {
			r.outage = err
		}
		return nil
	}
	r.env.Now, r.context.Now = now, now
	if !r.ended {
		r.found = shown(effect, result)
		r.judge(effect, result)
		if opened, is := result.(node.CookieOpened); is && opened.OK {
			r.lent(never())
		}
	}
	r.note(result)
	if lookup, is := effect.(node.Lookup); is && lookup.BeforeChange && r.halt == nil {
		if found, _ := result.(node.Found); found.OK {
			r.halt = r.s.AuthorizeChange(r.plan, r.env, found.Identity, account.Changes{RecoveryCodes: true}) // as any new authenticator
		}
	}
	if r.halt != nil {
		return nil
	}
	return result
}

// note remembers the identity that an effect showed.
func (r *run) note(result any) {
	switch result := result.(type) {
	case node.Authenticated:
		r.noteVerdict(result.Verdict, result.Identity, result.UniversalID)
		r.noteGuess(result.Verdict, result.Identity)
	case node.Proven:
		r.noteVerdict(result.Verdict, result.Identity, result.UniversalID)
		if result.Verdict != identity.Match && result.Verdict != identity.MatchButLocked {
			r.s.Login.Counted = true
		}
	case node.PasswordChanged:
		if result.Verdict == identity.Match {
			r.known = &node.Found{OK: true, Identity: result.Identity, UniversalID: result.UniversalID}
		} else if !result.Refused {
			r.s.Login.Counted = true
		}
	case node.Found:
		if result.OK {
			r.known = &result
		}
	case node.CookieOpened:
		if result.Found.OK {
			r.known = &result.Found
		}
	default:
		return
	}
	if r.known != nil {
		r.s.meet(r.known.Identity)
		r.observe(r.known.Identity)
	}
}

// noteVerdict remembers a user whose password or code was correct.
func (r *run) noteVerdict(v identity.Verdict, who identity.Identity, universalID string) {
	if v == identity.Match || v == identity.MatchButLocked || v == identity.Expired {
		r.known = &node.Found{OK: true, Identity: who, UniversalID: universalID}
	}
}

// noteGuess remembers a wrong password, which the store has counted.
func (r *run) noteGuess(v identity.Verdict, who identity.Identity) {
	if v != identity.Match && v != identity.MatchButLocked && v != identity.Expired && r.env.Settings.Lockout.Enabled && !who.InDirectory {
		r.s.Login.Counted, r.guessed = true, &who
	}
}
