package userimport

import (
	"slices"

	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// predictor holds the names and email addresses of a realm's users, to predict the server's
// report in a dry run. The zero value stands for an empty realm.
type predictor struct {
	uniqueEmail bool                         // the realm setting account.uniqueEmail
	users       map[string]identity.Identity // by identity.Key of the name
	// holders lists, by identity.Key of an email address, the keys of the users who have or had it.
	holders map[string][]string
}

// predict counts the user in an entry of the file as the server would.
func (p *predictor) predict(report *wire.ImportReport, entry int, user identity.Identity, overwrite bool) {
	user.Name = identity.StripInvisible(user.Name)
	before, exists := p.users[identity.Key(user.Name)]
	if exists && !overwrite {
		report.Existing++
		return
	}
	after := withEmailsOf(before, user)
	if err := p.checkEmails(before, after); err != nil {
		report.Failed++
		if len(report.Errors) < maxReportedErrors {
			report.Errors = append(report.Errors, wire.ImportError{Line: entry, Message: err.Error()})
		}
		return
	}
	p.store(after)
	if exists {
		report.Replaced++
	} else {
		report.Created++
	}
}

// checkEmails returns an error if the change gives a user a name or an address that is taken.
func (p *predictor) checkEmails(before, after identity.Identity) error {
	if !p.uniqueEmail {
		return nil
	}
	for _, address := range identity.NewEmailClaims(before, after) {
		key := identity.Key(address)
		for _, otherKey := range append(slices.Clone(p.holders[key]), key) {
			if other, exists := p.users[otherKey]; exists && otherKey != identity.Key(after.Name) {
				if err := identity.CheckEmailClaim(after, other, address); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// store records a user's name and email addresses.
func (p *predictor) store(user identity.Identity) {
	if p.users == nil {
		p.users, p.holders = map[string]identity.Identity{}, map[string][]string{}
	}
	key := identity.Key(user.Name)
	p.users[key] = withEmailsOf(identity.Identity{}, user)
	for _, address := range user.Values(identity.AttributeEmail) {
		addressKey := identity.Key(address)
		p.holders[addressKey] = append(p.holders[addressKey], key)
	}
}

// withEmailsOf returns only the name and the email attributes that a stored user has after the import.
func withEmailsOf(stored, imported identity.Identity) identity.Identity {
	attributes := map[string][]string{}
	for _, name := range []string{identity.AttributeEmail, identity.AttributeUnverifiedEmail} {
		values, isImported := imported.Attributes[name]
		if !isImported {
			values = stored.Attributes[name]
		}
		attributes[name] = values
	}
	return identity.Identity{Name: imported.Name, Attributes: attributes}
}
