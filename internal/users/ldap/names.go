package ldap

import (
	"context"
	"errors"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// nameRule is one way in which an entered name can identify a user.
type nameRule struct {
	filter string
	// ownDomain is true if the name is qualified with the server's domain, so that an entry of
	// another domain must not match.
	ownDomain bool
}

// nameRules returns the ways in which an entered name can identify a user, in order of precedence:
// the username, Active Directory's logon names, and then the other login attributes. A user who
// can edit an email address therefore cannot capture the name of another user.
func (c Config) nameRules(dom domain, name string) []nameRule {
	rules := []nameRule{{filter: equalityFilter(c.NameAttribute, name)}}
	isAddress := identity.MayBeEmail(name)
	if dom.isActiveDirectory() && isAddress {
		rules = append(rules, nameRule{filter: equalityFilter("userPrincipalName", name)})
	}
	if account := dom.accountName(name); account != "" {
		rules = append(rules, nameRule{filter: equalityFilter("sAMAccountName", account), ownDomain: true})
	}
	var others strings.Builder
	for _, attribute := range c.LoginAttributes {
		if !strings.EqualFold(attribute, c.NameAttribute) && (isAddress || !strings.EqualFold(attribute, identity.AttributeEmail)) {
			others.WriteString(equalityFilter(attribute, name))
		}
	}
	if others.Len() > 0 {
		rules = append(rules, nameRule{filter: "(|" + others.String() + ")"})
	}
	return rules
}

// accountName returns the account in a name that is qualified with this domain, such as CORP\ann
// or ann@corp.example.com. It returns "" for any other name.
func (dom domain) accountName(name string) string {
	name = strings.TrimSpace(identity.StripInvisible(name))
	if prefix, account, ok := strings.Cut(name, `\`); ok {
		if prefix != "" && containsFold([]string{dom.netBIOSName, dom.dnsName}, prefix) {
			return account
		}
		return ""
	}
	if at := strings.LastIndex(name, "@"); at >= 0 && dom.dnsName != "" && strings.EqualFold(name[at+1:], dom.dnsName) {
		return name[:at]
	}
	return ""
}

// find returns the entry that a name identifies, with only its direct groups. It tries the ways of
// matching a name in order of precedence (nameRules). If the first successful one matches several
// entries, it returns identity.ErrAmbiguous.
func (d *Repository) find(ctx context.Context, r realm.Name, name string) (entry, error) {
	if len(name) > identity.MaxNameBytes || identity.Key(identity.StripInvisible(name)) == "" {
		return entry{}, identity.ErrNotFound
	}
	return d.findOne(ctx, func(c *conn, dom domain) (entry, error) {
		rules := d.config.nameRules(dom, name)
		// One search for all rules usually decides, so the number of round trips does not reveal
		// whether the name exists.
		var all strings.Builder
		for _, rule := range rules {
			all.WriteString(rule.filter)
		}
		e, err := d.searchOne(ctx, c, dom, r, "(|"+all.String()+")")
		mayBeForeign := err == nil && slices.ContainsFunc(rules, func(rule nameRule) bool { return rule.ownDomain }) && !dom.contains(e.dn)
		if len(rules) == 1 || !mayBeForeign && !errors.Is(err, identity.ErrAmbiguous) {
			return e, err
		}
		for _, rule := range rules {
			e, err := d.searchOne(ctx, c, dom, r, rule.filter)
			if isForeign := err == nil && rule.ownDomain && !dom.contains(e.dn); !isForeign && !errors.Is(err, identity.ErrNotFound) {
				return e, err
			}
		}
		return entry{}, identity.ErrNotFound
	})
}
