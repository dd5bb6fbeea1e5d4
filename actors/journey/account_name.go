package journey

import "sojourn/internal/users/identity"

// AccountName returns the name by which to look up s.Account, which must not be nil. It prefers the login's
// spelling, because the normalized name can be an address at another domain.
func (s *State) AccountName() string {
	if name := s.User(); identity.Key(name) == s.Account.Name {
		return name
	}
	return s.Account.Name
}
