package identity

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// AttributeUnverifiedEmail lists the email addresses that the user entered but has not verified.
// All other addresses were verified, or came from an administrator, an import or an LDAP directory.
const AttributeUnverifiedEmail = "sojournUnverifiedMail"

// EmailVerified reports whether an email address of the user counts as verified.
func (i Identity) EmailVerified(address string) bool {
	return !slices.ContainsFunc(i.Attributes[AttributeUnverifiedEmail], func(other string) bool { return strings.EqualFold(other, address) })
}

// MayBeEmail reports whether a name or an attribute value has the form of an email address. Other
// values of AttributeEmail, such as "n/a", identify no account and need not be unique.
func MayBeEmail(value string) bool { return strings.Contains(value, "@") }

// HasEmail reports whether the user has the email address, compared by Key and domain, and whether it is
// verified.
func (i Identity) HasEmail(address string) (has, verified bool) {
	key := Key(address)
	for _, own := range i.Values(AttributeEmail) {
		if Key(own) == key && SameAddress(own, address) {
			has, verified = true, verified || i.EmailVerified(own)
		}
	}
	return has, verified
}

// ErrEmailTaken means that a realm requires unique email addresses, and that another account has the
// address, or has it as its username.
var ErrEmailTaken = errors.New("email addresses must be unique in this realm")

// NewEmailClaims returns the email addresses that a change from before to after must check for
// uniqueness: those that became the user's name, were added or were verified. A duplicate that
// already exists therefore blocks no other change. before is zero for a new account.
func NewEmailClaims(before, after Identity) (addresses []string) {
	if after.Name != before.Name && MayBeEmail(after.Name) && Key(after.Name) != Key(before.Name) {
		addresses = append(addresses, after.Name)
	}
	for _, address := range after.Values(AttributeEmail) {
		had, wasVerified := before.HasEmail(address)
		if MayBeEmail(address) && (!had || !wasVerified && after.EmailVerified(address)) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// CheckEmailClaim returns an error that wraps ErrEmailTaken if the account other keeps user from
// having the address, as an email address or as a name. An unverified address does not stop a user
// who has verified it, because anyone could otherwise block the address's owner.
func CheckEmailClaim(user, other Identity, address string) error {
	_, verified := user.HasEmail(address)
	otherHas, otherVerified := other.HasEmail(address)
	switch {
	case otherVerified, otherHas && !verified:
		return fmt.Errorf("%w: %s already belongs to user %s", ErrEmailTaken, address, other.Name)
	case Key(other.Name) == Key(address) && SameAddress(other.Name, address):
		return fmt.Errorf("%w: %s is the name of another user", ErrEmailTaken, address)
	}
	return nil
}

// MaxSharedEmailAccounts limits the accounts that a SharedEmailError lists.
const MaxSharedEmailAccounts = 10

// SharedEmailError reports that several accounts have an equal right to an email address. It matches
// ErrAmbiguous.
type SharedEmailError struct{ Accounts []Identity }

func (*SharedEmailError) Error() string { return ErrAmbiguous.Error() }
func (*SharedEmailError) Unwrap() error { return ErrAmbiguous }

// EmailOwner decides which of the accounts that have an email address is identified by it. An
// account that has verified the address comes before one that has not, and then an enabled account
// before a disabled one.
type EmailOwner struct {
	Address string

	best []Identity
	rank int
}

// Consider adds an account that has the address. It returns false once further accounts cannot change
// the result.
func (o *EmailOwner) Consider(user Identity) (more bool) {
	const enabled, verified = 1, 2
	rank := 0
	if user.Status != Inactive || user.Failures.Locks > 0 { // wrong passwords must not hand the address to another account
		rank += enabled
	}
	if _, isVerified := user.HasEmail(o.Address); isVerified {
		rank += verified
	}
	if rank > o.rank {
		o.best, o.rank = nil, rank
	}
	if rank == o.rank && len(o.best) < MaxSharedEmailAccounts {
		o.best = append(o.best, user)
	}
	return o.rank < enabled+verified || len(o.best) < MaxSharedEmailAccounts
}

// Result returns the account that the address identifies, ErrNotFound or a *SharedEmailError.
func (o *EmailOwner) Result() (Identity, error) {
	switch len(o.best) {
	case 0:
		return Identity{}, ErrNotFound
	case 1:
		return o.best[0], nil
	}
	return Identity{}, &SharedEmailError{Accounts: o.best}
}
