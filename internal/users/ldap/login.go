package ldap

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// bindResult classifies the directory's response to a user's bind.
type bindResult int

const (
	bindRefused    bindResult = iota // the password is wrong, or the entry does not exist
	bindAccepted                     // the password is correct
	bindMustChange                   // the bind succeeded, but only a password change is allowed
	bindExpired                      // the password is correct but has expired, so the bind failed
	bindLockedOut                    // the account is locked, whatever the password
)

// Authenticate searches for the user's entry and binds as it. A password that fails
// identity.CheckPassword is never sent, because many directories treat a bind with an empty
// password as a successful anonymous bind.
//
// The verdict is Locked if the bind or the entry shows that the account is locked, whether or not
// the password is correct. It is Expired if the password has expired or must be changed. A name
// that matches several entries is Unknown, and is counted in Metrics.
//
// The Guess is ignored, because the directory counts failures itself, across all its clients and
// including concurrent binds.
func (d *Repository) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	outcome, e, err := d.searchAndBind(ctx, r, name, password, nil)
	verdict := outcome.verdict(e, time.Now())
	if verdict == identity.Match || verdict == identity.Expired { // only now, so that a wrong password takes as long as an unknown name
		e, err = d.withGroups(ctx, e, err)
	}
	return verdict, e.user, err
}

// searchAndBind verifies a password by finding the user's entry and binding as it. If the bind
// succeeds and the account is active, it calls afterBind, unless that is nil, on the user's
// connection.
func (d *Repository) searchAndBind(ctx context.Context, r realm.Name, name string, password identity.Secret, afterBind func(*conn, entry) error) (bindResult, entry, error) {
	e, err := d.findOrDecoy(ctx, r, name)
	if err != nil || identity.CheckPassword(password) != nil {
		return bindRefused, e, err
	}
	outcome := bindRefused
	err = d.bindPool.do(ctx, func(c *conn) error {
		outcome, err = d.bind(ctx, c, e, password)
		if err != nil || afterBind == nil || outcome != bindAccepted && outcome != bindMustChange || e.isDecoy() || e.user.Status == identity.Inactive {
			return err
		}
		return afterBind(c, e)
	})
	e.user = e.userAfterBind(outcome)
	return outcome, e, err
}

// findOrDecoy returns the user's LDAP entry. If the name matches no entry or several, it returns a
// dummy entry (Config.DecoyDN) to bind as, so that the login takes as long as one with a wrong
// password.
func (d *Repository) findOrDecoy(ctx context.Context, r realm.Name, name string) (entry, error) {
	e, err := d.find(ctx, r, name)
	switch {
	case errors.Is(err, identity.ErrAmbiguous):
		d.ambiguous.Add(1)
	case !errors.Is(err, identity.ErrNotFound):
		return e, err
	}
	if err := d.imitateVerification(ctx); err != nil {
		return entry{}, fmt.Errorf("search: %w", wrapUnavailable(err))
	}
	return entry{dn: d.config.DecoyDN}, nil
}

func (e entry) isDecoy() bool { return e.user.Name == "" }

// userAfterBind returns the entry's identity with what the bind has revealed. After a successful
// bind it clears any lockout that the entry still shows, because the directory would have refused a
// locked account.
func (e entry) userAfterBind(outcome bindResult) identity.Identity {
	if outcome == bindAccepted || outcome == bindMustChange {
		e.user.Failures = identity.Failures{}
	}
	if outcome == bindExpired && !e.domain.isActiveDirectory() { // the Password Modify operation needs a bind as the user
		e.user.Directory.PasswordReadOnly = true
	}
	return e.user
}

// verdict combines the bind result with the account status in the user's entry.
func (outcome bindResult) verdict(e entry, now time.Time) identity.Verdict {
	switch {
	case e.isDecoy():
		return identity.Unknown
	case outcome == bindLockedOut, e.user.Status == identity.Inactive, outcome == bindRefused && e.user.Locked(now):
		return identity.Locked
	case outcome == bindMustChange, outcome == bindExpired:
		return identity.Expired
	case outcome == bindAccepted:
		return identity.Match
	}
	return identity.Mismatch
}

// bind verifies a password with a simple bind as the entry, and requests the password policy
// control. Result codes that concern neither the password nor the account are returned as
// identity.ErrUnavailable.
func (d *Repository) bind(ctx context.Context, c *conn, e entry, password identity.Secret) (bindResult, error) {
	request := ldap.NewSimpleBindRequest(e.dn, string(password), []ldap.Control{ldap.NewControlBeheraPasswordPolicy()})
	var result *ldap.SimpleBindResult
	err := c.do(ctx, d.config.Timeout, func() (err error) {
		result, err = c.SimpleBind(request)
		return err
	})
	policy := policyError(result)
	switch {
	case err == nil && (policy == ldap.BeheraChangeAfterReset || policy == ldap.BeheraPasswordExpired):
		return bindMustChange, nil
	case err == nil:
		return bindAccepted, nil
	case !isServerResult(err):
		return bindRefused, fmt.Errorf("bind: %w", err)
	case policy == ldap.BeheraAccountLocked:
		return bindLockedOut, nil
	case policy == ldap.BeheraPasswordExpired:
		return bindExpired, nil
	case ldap.IsErrorWithCode(err, ldap.LDAPResultConstraintViolation): // 389 Directory Server returns this code after too many failed binds
		return bindLockedOut, nil
	case ldap.IsErrorWithCode(err, ldap.LDAPResultUnwillingToPerform) && e.user.Status == identity.Inactive: // the account is disabled by nsAccountLock
		return bindLockedOut, nil
	case ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials):
		return parseActiveDirectoryError(err), nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject,
		ldap.LDAPResultInappropriateAuthentication):
		return bindRefused, nil
	}
	return bindRefused, fmt.Errorf("bind: %w", wrapUnavailable(err))
}

// parseActiveDirectoryError finds the reason for an invalidCredentials result. Active Directory
// returns that code for every refused bind, even if the password only has to be changed. The reason
// is a Windows error code in the message, as in "80090308: LdapErr: DSID-0C0903A9, comment:
// AcceptSecurityContext error, data 775, v1db1".
func parseActiveDirectoryError(err error) bindResult {
	_, detail, ok := strings.Cut(err.Error(), "LdapErr: ")
	if _, data, found := strings.Cut(detail, ", data "); ok && found {
		code, _, _ := strings.Cut(data, ",")
		switch strings.TrimSpace(code) {
		case "532", "773": // the password has expired, or must be changed
			return bindExpired
		case "530", "531", "533", "701", "775": // outside logon hours, wrong workstation, account disabled, account expired, account locked
			return bindLockedOut
		}
	}
	return bindRefused
}

// policyError returns the error code from a bind response's password policy control, or -1 if there
// is none.
func policyError(result *ldap.SimpleBindResult) int8 {
	if result == nil {
		return -1
	}
	policy, ok := ldap.FindControl(result.Controls, ldap.ControlTypeBeheraPasswordPolicy).(*ldap.ControlBeheraPasswordPolicy)
	if !ok {
		return -1
	}
	return policy.Error
}
