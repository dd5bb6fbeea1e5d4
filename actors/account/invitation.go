package account

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Invitation lets the holder of a link choose the first password or passkey of an account. It is stored
// in the account, which has at most one. The link's secret is not stored.
type Invitation struct {
	// Secret is a hash of the link's secret.
	Secret  identity.Digest `json:"secret"`
	Expires time.Time       `json:"expires"`
	// Emailed is true if the link was sent only to the account's email address, so that using the link
	// verifies that address.
	Emailed bool `json:"emailed,omitempty"`
	// BySupport is true if support staff issued the invitation. The invitation is then valid only while
	// the account has no role.
	BySupport bool `json:"bySupport,omitempty"`
	// Setup is true for the link that "sojourn init" prints, which is valid only while the installation has no
	// other administrator.
	Setup bool `json:"setup,omitempty"`
	// Account is a hash of the account's state when the invitation was stored. Editor sets it.
	Account identity.Digest `json:"account"`
}

// The lifetimes that an invitation can have.
const (
	DefaultInvitationLifetime = 7 * 24 * time.Hour
	MinInvitationLifetime     = time.Minute
	MaxInvitationLifetime     = 90 * 24 * time.Hour
)

// An invitation's token is invitationPrefix, followed by the secret and the username in base64url.
const (
	invitationPrefix      = "invite-"
	invitationSecretBytes = 24
	maxInvitationToken    = 2048
)

// NewInvitationToken returns the token for the link of a new invitation of the named user, and the
// value for Invitation.Secret.
func NewInvitationToken(random io.Reader, username string) (token identity.Secret, secret identity.Digest, err error) {
	raw := make([]byte, invitationSecretBytes)
	if _, err := io.ReadFull(random, raw); err != nil {
		return "", secret, fmt.Errorf("generate an invitation: %w", err)
	}
	raw = append(raw, username...)
	return identity.Secret(invitationPrefix + base64.RawURLEncoding.EncodeToString(raw)), hashInvitationPart(raw), nil
}

// ParseInvitationToken returns the username in a token, and the value that Invitation.Secret must have.
func ParseInvitationToken(token string) (username string, secret identity.Digest, ok bool) {
	encoded, ok := strings.CutPrefix(token, invitationPrefix)
	if !ok || len(token) > maxInvitationToken {
		return "", secret, false
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil || len(raw) <= invitationSecretBytes {
		return "", secret, false
	}
	return string(raw[invitationSecretBytes:]), hashInvitationPart(raw), true
}

// IsInvitationToken reports whether token has the form of an invitation's token. The ID of a suspended
// login is too short for that.
func IsInvitationToken(token string) bool {
	_, _, ok := ParseInvitationToken(token)
	return ok
}

func hashInvitationPart(data []byte) identity.Digest {
	sum := sha256.Sum256(append([]byte("sojourn invitation\x00"), data...))
	return identity.Digest(sum[:16])
}

// hashInvitedState returns a hash of everything whose change revokes an invitation: the account's
// identity, its last revocation and its email addresses.
func hashInvitedState(user identity.Identity) identity.Digest {
	marker := user.Revocation().Logins.UnixMicro()
	return hashInvitationPart(fmt.Appendf(nil, "%q %q %d %q", user.Realm.Key(), user.AccountID(), marker, user.Values(identity.AttributeEmail)))
}

// NotInvitableError reports why an account cannot be invited, and what to do instead.
type NotInvitableError struct{ Reason string }

func (e *NotInvitableError) Error() string { return "the user cannot be invited: " + e.Reason }

// checkInvitable returns a *NotInvitableError unless the account is enabled and has no credential that
// could begin a login. An authenticator app or phone is allowed, because the invited user must pass it.
func checkInvitable(user identity.Identity, lockout realm.Lockout) error {
	switch {
	case user.InDirectory:
		return &NotInvitableError{"the LDAP directory manages the password, so set it there"}
	case user.IsMachine():
		return &NotInvitableError{"the account belongs to an agent or a device"}
	case user.Disabled(lockout):
		return &NotInvitableError{"the account is disabled, so enable it first"}
	case user.HasPassword(), len(user.Links()) > 0, len(user.Values(string(factor.WebAuthn))) > 0, len(user.Values(string(factor.Bound))) > 0:
		return &NotInvitableError{"the account already has a password, a passkey, a bound device or a linked identity provider, so reset the password instead"}
	}
	return nil
}

// IsInvitable reports whether the account is enabled, and has no credential that could begin a login.
func IsInvitable(user identity.Identity, lockout realm.Lockout) bool {
	return checkInvitable(user, lockout) == nil
}

// StoredInvitation returns the account's invitation, whether or not it can be accepted.
func StoredInvitation(user identity.Identity) (invitation Invitation, exists bool) {
	values := user.Attributes[identity.AttributeInvitation]
	exists = len(values) == 1 && json.Unmarshal([]byte(values[0]), &invitation) == nil
	return invitation, exists
}

// PendingInvitation returns the account's invitation if it can be accepted at the time now.
func PendingInvitation(user identity.Identity, settings *realm.Settings, now time.Time) (Invitation, bool) {
	invitation, exists := StoredInvitation(user)
	valid := exists && now.Before(invitation.Expires) && invitation.Account == hashInvitedState(user) && IsInvitable(user, settings.Lockout) &&
		(!invitation.BySupport || user.Role(settings.Roles) == realm.User)
	if !valid {
		return Invitation{}, false
	}
	return invitation, true
}

// Matches reports whether the argument secret, in hexadecimal, equals the invitation's Secret.
func (i Invitation) Matches(secret string) bool {
	return i.Secret != identity.Digest{} && subtle.ConstantTimeCompare([]byte(i.Secret.String()), []byte(secret)) == 1
}

// withInvitation returns the attributes to write, extended by the edit's effect on the account's
// invitation. Any change of credentials removes the invitation in the same write, so that the
// invitation works only once, even if the credential is removed later.
func (op *editOperation) withInvitation(attributes map[string][]string, before identity.Identity, changes Changes) (map[string][]string, error) {
	next, hadInvitation := op.edit.Invitation, len(before.Attributes[identity.AttributeInvitation]) > 0
	if next == nil && (!hadInvitation || !changes.NeedStrongestLogin()) {
		return attributes, nil
	}
	merged := map[string][]string{identity.AttributeInvitation: nil}
	maps.Copy(merged, attributes)
	switch verified := op.actor.VerifiedEmail; {
	case next != nil && *next != Invitation{}:
		var err error
		if merged[identity.AttributeInvitation], err = next.encodeFor(before); err != nil {
			return nil, err
		}
	case !changes.Email && !before.EmailVerified(verified):
		merged[identity.AttributeUnverifiedEmail] = slices.DeleteFunc(slices.Clone(before.Attributes[identity.AttributeUnverifiedEmail]), func(address string) bool {
			return strings.EqualFold(address, verified)
		})
	}
	return merged, nil
}

// checkInvitation returns an error if the edit stores an invitation that the account must not get.
func (op *editOperation) checkInvitation(before identity.Identity) error {
	if next := op.edit.Invitation; next == nil || *next == (Invitation{}) {
		return nil
	}
	return checkInvitable(before, op.actor.Lockout)
}

// encodeFor returns the attribute values that store the invitation, bound to the account's current state.
func (i Invitation) encodeFor(user identity.Identity) ([]string, error) {
	i.Account = hashInvitedState(user)
	encoded, err := json.Marshal(i)
	if err != nil {
		return nil, fmt.Errorf("encode an invitation: %w", err)
	}
	return []string{string(encoded)}, nil
}

// InvitedCreation is like Creation for an account that starts with the Invitation and the job of edit. The
// account must already have its ID. The error can be a *NotInvitableError.
func InvitedCreation(user identity.Identity, edit Edit, actor Actor) (Write, error) {
	if err := checkInvitable(user, actor.Lockout); err != nil {
		return Write{}, err
	}
	values, err := edit.Invitation.encodeFor(user)
	if err != nil {
		return Write{}, err
	}
	w := Creation(identity.Apply(user, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeInvitation: values}}), actor)
	if edit.PrepareJob == nil {
		return w, nil
	}
	put, err := edit.PrepareJob(w.After)
	w.Jobs = append(w.Jobs, put)
	return w, err
}
