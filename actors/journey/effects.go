package journey

import (
	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// Do executes a side effect for the running node, such as a password check, and returns its result.
// It also records what the result reveals about the login's user. It returns nil if the effect
// could not be completed, or if the node must stop because the login is refused or needs step-up
// authentication.
func (e *executor) Do(effect any) any {
	e.recordVerification()
	switch {
	case e.outage != nil, e.interrupt != nil:
		return nil
	case e.env.RunEffect == nil:
		e.outage = ErrNeedsEffect
		return nil
	case e.usesDisabledMethod(effect):
		e.interrupt = errMethodDisabled
		return nil
	}
	effect = e.markProvisional(e.guardEmailLogin(effect))
	result, now, err := e.env.RunEffect(&e.state, e.completeTransactionEffect(effect))
	if err != nil {
		if IsRefusal(err) {
			e.interrupt = err
		} else {
			e.outage = err
		}
		return nil
	}
	e.env.Now, e.context.Now = now, now
	if !e.treeEnded {
		e.nodeRefusal = refusalFromEffect(effect, result)
		e.updateReasonFromEffect(effect, result)
	}
	e.recordEffectResult(result)
	e.recordProvisional(effect, result)
	if lookup, ok := effect.(node.Lookup); ok && lookup.BeforeChange && e.interrupt == nil {
		if found, _ := result.(node.UserResult); found.OK {
			e.interrupt = e.state.AuthorizeChange(e.plan, e.env, found.Identity, account.Changes{RecoveryCodes: true}) // new recovery codes require the same login strength as any new authenticator
		}
	}
	if e.interrupt != nil {
		return nil
	}
	return result
}

// recordEffectResult remembers the account that a node's side effect returned, and whether the
// effect counted a failed attempt toward lockout.
func (e *executor) recordEffectResult(result any) {
	switch result := result.(type) {
	case node.AuthenticateResult:
		e.recordVerifiedAccount(result.Verdict, result.Identity, result.UniversalID)
		e.recordWrongPassword(result.Verdict, result.Identity)
	case node.AgentResult:
		e.state.Login.Counted = true // a user of the same name must not be locked out
	case node.ProofResult:
		e.recordVerifiedAccount(result.Verdict, result.Identity, result.UniversalID)
		if result.Verdict != identity.Match && result.Verdict != identity.MatchButLocked {
			e.state.Login.Counted = true
		}
	case node.PasswordChanged:
		if result.Verdict == identity.Match {
			e.lastAccount = &node.UserResult{OK: true, Identity: result.Identity, UniversalID: result.UniversalID}
		} else if !result.NewPasswordRejected {
			e.state.Login.Counted = true
		}
	case node.UserResult:
		if result.OK {
			e.lastAccount = &result
		}
		if result.FormerName != "" {
			e.followRename(result)
		}
	case node.CookieOpened:
		if result.Account.OK {
			e.lastAccount = &result.Account
		}
	default:
		return
	}
	if e.lastAccount != nil {
		e.state.rememberAccount(e.lastAccount.Identity)
		e.observeAccount(e.lastAccount.Identity)
	}
}

// recordVerifiedAccount remembers the user's account if the verdict shows that the password or code
// was correct.
func (e *executor) recordVerifiedAccount(verdict identity.Verdict, user identity.Identity, universalID string) {
	if isCorrect(verdict) {
		e.lastAccount = &node.UserResult{OK: true, Identity: user, UniversalID: universalID}
	}
}

// recordWrongPassword notes that the store has counted a wrong password toward lockout, so that the
// Failure node does not count it again.
func (e *executor) recordWrongPassword(verdict identity.Verdict, user identity.Identity) {
	if !isCorrect(verdict) && e.env.Settings.Lockout.Enabled && !user.InDirectory {
		e.state.Login.Counted, e.wrongPasswordUser = true, &user
	}
}

func isCorrect(verdict identity.Verdict) bool {
	return verdict == identity.Match || verdict == identity.MatchButLocked || verdict == identity.Expired
}
