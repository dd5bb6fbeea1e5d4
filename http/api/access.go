package api

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
	"sojourn/internal/users/identity"
)

// Access says who may use an operation. The zero value lets in nobody but administrators, so that
// what is forgotten is closed. The operator's token opens all.
type Access int

// Those who may use an operation.
const (
	Admin   Access = iota // the session of an administrator of the realm, or of the top level for what all realms share
	Support               // of somebody with that role there, or an administrator
	Reader                // of anybody with a role there
	Caller                // any valid session, in header or cookie
	Holder                // who has the session token that the request names: it is its own credential
	Anyone                // no credential
)

// role is what has to be held in a realm.
func (a Access) role() realm.Role {
	switch a {
	case Support:
		return realm.Support
	case Reader:
		return realm.Reader
	case Caller, Holder, Anyone:
		return realm.User
	case Admin:
	}
	return realm.Administrator
}

// ByOperator stands for the bearer of the operator's token in Request.By.
const ByOperator = "operator"

type byKey struct{}

// By names who was let in to change something, for records of who changed what; empty for a
// context that is of no such request.
func By(ctx context.Context) string {
	by, _ := ctx.Value(byKey{}).(string)
	return by
}

// Admit judges who asks. An unknown or dead session is 401, a session without
// the right 403, and a store that cannot tell is neither.
func (r *Request) Admit(who Access) error {
	if who == Anyone || who == Holder {
		return nil
	}
	operator, err := r.Operator()
	switch {
	case err != nil:
		return err
	case operator:
		r.By = ByOperator
		return nil
	}
	caller, err := r.Caller()
	if err != nil {
		return err
	}
	r.By = caller.Principal.UniversalID
	if err := r.demand(caller, who.role(), r.Realm); err != nil {
		return err
	}
	r.Touch(caller)
	return nil
}

// Holds reports whether a session gives a role in a realm. Whoever has one has it in the
// realm of the account and all below it, in sessions that were made as that realm demands.
func (r *Request) Holds(x session.Session, role realm.Role, in realm.Name) (bool, error) {
	err := r.demand(x, role, in)
	if told, ok := errors.AsType[Error](err); ok && told.Status == http.StatusForbidden {
		return false, nil
	}
	return err == nil, err
}

// demand is Holds with the reason why not, for the client.
func (r *Request) demand(x session.Session, role realm.Role, in realm.Name) error {
	if role == realm.User {
		return nil
	}
	home := x.Principal.Realm
	if !in.IsWithin(home) {
		return Lacks(role, in)
	}
	has, err := realm.Administrator, error(nil)
	if !x.Admin {
		has, err = r.h.cfg.Role(r.Context(), x.Principal)
	}
	switch {
	case err != nil:
		return err
	case has < role:
		return Lacks(role, in)
	}
	settings, err := r.SettingsOf(home)
	if err != nil {
		return err
	}
	switch wanted := settings.Administrators; {
	case wanted.Journey != "" && !slices.Contains(x.Trees, wanted.Journey):
		return Error{Status: http.StatusForbidden, Message: "This operation requires a login with the journey " + wanted.Journey + ": log in again with that journey"}
	case x.AuthLevel < wanted.Level:
		return Error{Status: http.StatusForbidden, Message: fmt.Sprintf("This operation requires authentication level %d: log in again with a journey that reaches that level", wanted.Level)}
	}
	return r.requirePolicyMFA(x, settings)
}

// As is the role by which the caller does something to a user that needs one:
//
//	the operator's token, an administrator there   realm.Administrator
//	the user                                       realm.User
//	who has the role that it needs                 that role
//
// All others are refused. Support helps those who have no role, so that nobody comes to a higher
// one by another's account. A user without a name stands for all of a realm.
func (r *Request) As(who session.Principal, needs realm.Role) (realm.Role, error) {
	operator, err := r.Operator()
	if operator || err != nil {
		return realm.Administrator, err
	}
	caller, err := r.Caller()
	if err != nil {
		return realm.User, err
	}
	if all, err := r.Holds(caller, realm.Administrator, who.Realm); all || err != nil {
		return realm.Administrator, err
	}
	if IsOf(caller, who) {
		return realm.User, nil
	}
	if err := r.demand(caller, needs, who.Realm); err != nil || needs != realm.Support {
		return needs, err
	}
	has, err := r.h.cfg.Role(r.Context(), who)
	if err == nil && has > realm.User {
		err = NotHelped(who.Realm)
	}
	return needs, err
}

// IsOf reports whether a session is of the user of that realm and name.
func IsOf(x session.Session, who session.Principal) bool {
	return who.Username != "" && x.Principal.Realm == who.Realm && identity.SameName(x.Principal.Username, who.Username)
}

// NotHelped refuses to let support help a user who has a role.
func NotHelped(in realm.Name) Error {
	e := Lacks(realm.Administrator, in)
	e.Message = "Support staff cannot change a user who has a role. " + e.Message
	return e
}

// Lacks says which role something takes.
func Lacks(role realm.Role, in realm.Name) Error {
	where := "in the top-level realm"
	if in != realm.Root {
		where = "in the realm " + string(in)
	}
	return Error{
		Status: http.StatusForbidden, Message: fmt.Sprintf("This operation requires the role %s %s: ask an administrator", role, where),
		Detail: []callback.Entry{{Name: "role", Value: role.String()}},
	}
}

// Operator reports whether the request carries the operator token. A bearer
// token that is another is refused, whatever else the request carries.
func (r *Request) Operator() (bool, error) {
	values := r.HTTP.Header["Authorization"]
	if len(values) == 0 {
		return false, nil
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return false, nil
	}
	if len(values) == 1 && (r.h.cfg.OperatorToken.equal(token) || r.h.cfg.OtherOperatorToken.equal(token)) {
		return true, nil
	}
	return false, ErrUnauthorised
}

// OperatorToken is the secret of those who run the cluster: who presents it as
// a bearer token may do everything. It prints as [redacted]. Empty, it opens
// nothing.
type OperatorToken string

func (OperatorToken) String() string       { return redact.Mark }
func (OperatorToken) GoString() string     { return redact.Mark }
func (OperatorToken) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// equal compares in time that does not depend on where two tokens differ.
func (t OperatorToken) equal(given string) bool {
	want, got := sha256.Sum256([]byte(t)), sha256.Sum256([]byte(given))
	return subtle.ConstantTimeCompare(want[:], got[:]) == 1 && t != ""
}
