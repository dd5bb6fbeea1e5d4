package userimport

import (
	"cmp"
	"slices"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

// predictor holds the names and email addresses of a realm's users, to predict the server's
// report in a dry run. The zero value stands for an empty realm.
type predictor struct {
	uniqueEmail bool                         // the realm setting account.uniqueEmail
	users       map[string]identity.Identity // by identity.Key of the name
	// holders lists, by identity.Key of an email address, the keys of the users who have or had it.
	holders  map[string][]string
	accounts map[string]storedAccount // by identity.Key of the name
}

// storedAccount holds what protects an existing user from being overwritten.
type storedAccount struct {
	id   string
	role realm.Role
}

// predict counts the user in an entry of the file as the server would.
func (p *predictor) predict(report *wire.ImportReport, entry int, user userfile.User, options client.ImportOptions) {
	user.Name = identity.StripInvisible(user.Name)
	before, exists := p.users[identity.Key(user.Name)]
	if exists && !options.Overwrite {
		report.Existing++
		return
	}
	after := withEmailsOf(before, user.Identity)
	if err := cmp.Or(p.checkOverwrite(before, user, options), p.checkEmails(before, after)); err != nil {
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

// checkOverwrite returns an error if the server would refuse to apply an entry to the user before. It
// cannot compare hashes or second factors, which the server does not return.
func (p *predictor) checkOverwrite(before identity.Identity, entry userfile.User, options client.ImportOptions) error {
	stored := p.accounts[identity.Key(before.Name)]
	mismatch := identity.CheckOverwriteID(before.Name, stored.id, cmp.Or(entry.AccountID(), entry.SourceID))
	if mismatch != nil && !options.AllowDifferentID {
		return mismatch
	}
	isReplaced := mismatch != nil && entry.AccountID() != ""
	keepsEmail := slices.Equal(before.Values(identity.AttributeEmail), withEmailsOf(before, entry.Identity).Values(identity.AttributeEmail))
	if options.AllowAdministrators || keepsEmail && entry.Password == "" && !isReplaced {
		return nil
	}
	return identity.CheckOverwriteCredentials(before.Name, stored.role)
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

// load records a user that the server has.
func (p *predictor) load(user wire.User) {
	p.store(identity.Identity{Name: user.Name, Attributes: user.Attributes})
	role, _ := realm.ParseRole(user.Role) // empty for an ordinary user
	p.accounts[identity.Key(user.Name)] = storedAccount{id: user.StableID, role: role}
}

// store records a user's name and email addresses.
func (p *predictor) store(user identity.Identity) {
	if p.users == nil {
		p.users = map[string]identity.Identity{}
		p.holders = map[string][]string{}
		p.accounts = map[string]storedAccount{}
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
