package userstore

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"strconv"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// auxiliaryKey identifies an auxiliary record: a failure counter, or the local state of an LDAP
// user. An auxiliary record is not an account, but it is stored like one in identity.PseudoRealm,
// so that the same lockout rules and changes apply to it. Only this file accesses that realm.
type auxiliaryKey struct{ name string }

// maxUnknownUserRecords limits the failure counters stored for unknown usernames. Names are hashed
// to the counters with a secret key, so an attacker cannot predict which names share one.
const maxUnknownUserRecords = 1 << 14

// unknownUserKey returns the key of the record that counts the failures for an unknown username.
func (e *Embedded) unknownUserKey(r realm.Name, name string) auxiliaryKey {
	counter := binary.BigEndian.Uint16(e.hashUsername("unknown", r, identity.StripInvisible(name))) % maxUnknownUserRecords
	return auxiliaryKey{strconv.Itoa(int(counter))}
}

// authenticatorKey returns the store key of the record that counts a user's failed and reserved
// attempts for one kind of credential other than the password, such as TOTP codes. LDAP users have
// such records too, because their directory counts only password failures.
func (e *Embedded) authenticatorKey(r realm.Name, name string, a identity.Authenticator) auxiliaryKey {
	purpose := string(a)
	if a == identity.TOTPAuthenticator {
		purpose = "elsewhere" // release 0.3.0 counts the codes of LDAP users under this name
	}
	return auxiliaryKey{hex.EncodeToString(e.hashUsername(purpose, r, name)[:16])}
}

// ldapUserKey returns the key of the record that holds the last revocation times for an LDAP username,
// and the unverified email addresses of an entry without a stable ID. It does not depend on the cluster
// secret, because rotating the secret must not undo revocations.
func ldapUserKey(r realm.Name, name string) auxiliaryKey {
	sum := sha256.Sum256(auxiliaryHashInput("revocation", r, name))
	return auxiliaryKey{hex.EncodeToString(sum[:16])}
}

func (e *Embedded) hashUsername(purpose string, r realm.Name, name string) []byte {
	mac := hmac.New(sha256.New, e.nameKey)
	mac.Write(auxiliaryHashInput(purpose, r, name))
	return mac.Sum(nil)
}

func auxiliaryHashInput(purpose string, r realm.Name, name string) []byte {
	return []byte(purpose + "\x00" + string(r.Key()) + "\x00" + identity.Key(name))
}

// readAuxiliary reads a record that is stored like an account but is not one: a failure counter, or
// the local state of an LDAP user. It returns an empty record if none is stored yet.
func (e *Embedded) readAuxiliary(ctx context.Context, key auxiliaryKey) (identity.Identity, error) {
	record, err := e.users.Identity(ctx, identity.PseudoRealm, key.name)
	if errors.Is(err, identity.ErrNotFound) {
		return identity.Identity{Realm: identity.PseudoRealm, Name: key.name}, nil
	}
	return record, err
}

// updateAuxiliary applies a change to an auxiliary record, which the store creates if necessary.
func (e *Embedded) updateAuxiliary(ctx context.Context, key auxiliaryKey, c identity.Change) (identity.Identity, error) {
	return e.users.UpdateIdentity(ctx, identity.PseudoRealm, key.name, c)
}

// checkWithCounter is checkWithPermit for a guess that is counted in an auxiliary record.
func (e *Embedded) checkWithCounter(ctx context.Context, key auxiliaryKey, check identity.CheckFunc, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	return e.checkWithPermit(ctx, identity.PseudoRealm, identity.Identity{Name: key.name}, check, guess)
}

// moveFailures moves the failures that one auxiliary record counts to another.
func (e *Embedded) moveFailures(ctx context.Context, from, to auxiliaryKey) error {
	counter, err := e.readAuxiliary(ctx, from)
	if err != nil || from == to || counter.Failures == (identity.Failures{}) {
		return err
	}
	if err := e.users.PutIdentity(ctx, identity.Identity{Realm: identity.PseudoRealm, Name: to.name, Failures: counter.Failures}, false); err != nil {
		return err
	}
	_, err = e.updateAuxiliary(ctx, from, identity.ClearFailures{})
	return err
}
