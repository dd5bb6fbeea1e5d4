package ldap

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// passwordAttribute stands for the password in Config.Writable.
const passwordAttribute = "userPassword"

// isPasswordAttribute reports whether an attribute holds the password. Such an attribute is never
// read, searched or written by Update.
func isPasswordAttribute(name string) bool {
	return strings.EqualFold(name, passwordAttribute) || strings.EqualFold(name, unicodePasswordAttribute)
}

// checkPasswordWritable returns a *RefusalError if the configuration rules out password changes.
func (c Config) checkPasswordWritable(dom domain) error {
	switch {
	case !slices.ContainsFunc(c.Writable, isPasswordAttribute):
		return &RefusalError{`add userPassword to "writable" in the realm's "ldap" configuration, or change the password in the LDAP directory`}
	case dom.isActiveDirectory() && !c.StartTLS && slices.ContainsFunc(c.Servers, func(server string) bool {
		_, _, encrypted := parseServerURL(server)
		return !encrypted
	}):
		return &RefusalError{"Active Directory accepts passwords only over TLS, so use ldaps:// or startTLS"}
	}
	return nil
}

// ChangePassword verifies the old password with a bind and replaces it on the user's behalf, so the
// directory's password policy applies. It returns an *identity.PasswordPolicyError if the policy
// rejects the new password, and identity.ErrReadOnly unless Config.Writable includes userPassword.
func (d *Repository) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	if err := d.config.checkPasswordWritable(domain{}); err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	changed := false
	outcome, e, err := d.searchAndBind(ctx, r, name, old, func(c *conn, e entry) error {
		err := d.writePassword(ctx, c, e, old, next)
		changed = err == nil
		return err
	})
	if err == nil && e.domain.isActiveDirectory() && outcome == bindExpired && e.user.Status != identity.Inactive {
		outcome, err = d.renewExpiredPassword(ctx, e, old, next)
		changed = err == nil && outcome == bindAccepted
	}
	switch {
	case errors.Is(err, errOldPassword):
		return identity.Mismatch, e.user, nil
	case errors.Is(err, identity.ErrPassword):
		return identity.Match, e.user, err
	case changed:
		user, err := d.Lookup(ctx, r, e.user.Name)
		return identity.Match, user, err
	}
	return outcome.verdict(e, time.Now()), e.user, err
}

// renewExpiredPassword changes a password with which Active Directory allows no bind. The service
// account sends the old and the new password. A bind with the new password then shows whether the
// expiry had masked another restriction, such as logon hours.
func (d *Repository) renewExpiredPassword(ctx context.Context, e entry, old, next identity.Secret) (bindResult, error) {
	if err := d.servicePool.do(ctx, func(c *conn) error { return d.writePassword(ctx, c, e, old, next) }); err != nil {
		return bindExpired, err
	}
	var outcome bindResult
	err := d.bindPool.do(ctx, func(c *conn) (err error) {
		outcome, err = d.bind(ctx, c, e, next)
		return err
	})
	if outcome != bindLockedOut { // another domain controller may not have the new password yet
		outcome = bindAccepted
	}
	return outcome, err
}

// ResetPassword sets a user's password as the service account. Its errors are those of
// ChangePassword.
func (d *Repository) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	if err := d.config.checkPasswordWritable(domain{}); err != nil {
		return identity.Identity{}, err
	}
	e, err := d.find(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	if err := d.servicePool.do(ctx, func(c *conn) error { return d.writePassword(ctx, c, e, "", next) }); err != nil {
		return identity.Identity{}, err
	}
	return d.Lookup(ctx, r, e.user.Name)
}

// writePassword stores a password: as a change by the user if old is set, and otherwise as a reset.
// Servers other than Active Directory get a Password Modify request (RFC 3062), and for a change, c
// must be bound as the user.
func (d *Repository) writePassword(ctx context.Context, c *conn, e entry, old, next identity.Secret) error {
	if err := d.config.checkPasswordWritable(e.domain); err != nil {
		return err
	}
	if err := identity.CheckPassword(next); err != nil {
		return err
	}
	if e.domain.isActiveDirectory() {
		return d.writeUnicodePassword(ctx, c, e, old, next)
	}
	dn := e.dn
	if old != "" {
		dn = "" // means the bound user
	}
	err := c.do(ctx, d.config.Timeout, func() error {
		_, err := c.PasswordModify(ldap.NewPasswordModifyRequest(dn, string(old), string(next)))
		return err
	})
	if ldap.IsErrorWithCode(err, ldap.LDAPResultConstraintViolation) {
		return parsePolicyMessage(err.Error())
	}
	return mapWriteError("change a password", err)
}

// parsePolicyMessage finds the violated rule in the message with which OpenLDAP or 389 Directory
// Server refuses a password.
func parsePolicyMessage(message string) *identity.PasswordPolicyError {
	switch message = strings.ToLower(message); {
	case strings.Contains(message, "history"):
		return &identity.PasswordPolicyError{Rule: identity.PasswordHistory}
	case strings.Contains(message, "too young"), strings.Contains(message, "minimum age"):
		return &identity.PasswordPolicyError{Rule: identity.PasswordMinAge}
	}
	return &identity.PasswordPolicyError{}
}
