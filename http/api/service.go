package api

import (
	"net/http"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Service is an OAuth client that calls the API with its own administrative role. Like a user's, the
// role applies in the client's realm and its subrealms.
type Service struct {
	// CallerID identifies the client in audit records.
	CallerID string
	Realm    realm.Name
	Role     realm.Role
}

// IsAutomated reports whether the authorized caller is the operator or a service client, neither of
// which has an account or a session.
func (r *Request) IsAutomated() bool { return r.CallerID == OperatorID || r.service != nil }

// authorizeService is Authorize for a request with a bearer token other than the operator's.
func (r *Request) authorizeService(policy Access) error {
	if r.handler.cfg.Service == nil {
		return ErrUnauthorized
	}
	service, err := r.handler.cfg.Service(r)
	if err != nil {
		return err
	}
	r.service = &service
	r.CallerID = service.CallerID
	required := policy.requiredRole()
	if required > realm.User {
		return service.requireRole(required, policy.requiredRealm(r.Realm))
	}
	// The handler decides by the account that the request is about. A service has none of its own to
	// change, so a reader's write must not depend on that check.
	if r.HTTP.Method != http.MethodGet && r.HTTP.Method != http.MethodHead {
		return service.requireRole(realm.Support, service.Realm)
	}
	return nil
}

func (s *Service) requireRole(role realm.Role, realmName realm.Name) error {
	if s.Role < role || !realmName.IsWithin(s.Realm) {
		return MissingRole(role, realmName)
	}
	return nil
}

// authorizeServiceOnUser is AuthorizeOnUser for a service client.
func (r *Request) authorizeServiceOnUser(user session.Principal, required realm.Role) (realm.Role, error) {
	required = max(required, realm.Reader)
	switch err := r.service.requireRole(required, user.Realm); {
	case err != nil:
		return required, err
	case r.service.Role == realm.Administrator:
		return realm.Administrator, nil
	case required == realm.Support:
		return required, r.checkSupportTarget(user)
	}
	return required, nil
}
