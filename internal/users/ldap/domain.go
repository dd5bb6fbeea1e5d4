package ldap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

const (
	// activeDirectoryOID is the capability by which the root DSE identifies a domain controller
	// (LDAP_CAP_ACTIVE_DIRECTORY_OID in MS-ADTS).
	activeDirectoryOID = "1.2.840.113556.1.4.800"
	// userAccountFilter matches user accounts, but no computers, trusts, managed service accounts
	// or contacts, although all of these have the object class person.
	userAccountFilter = "(sAMAccountType=805306368)"
	anyEntryFilter    = "(objectClass=*)"
)

// ErrNotActiveDirectory means that Config.ActiveDirectory is set, but the server is not a domain
// controller.
var ErrNotActiveDirectory = errors.New("the server is not an Active Directory domain controller")

// domain describes the Active Directory domain of a server. The zero value stands for any other
// LDAP server.
type domain struct {
	dn string // such as DC=corp,DC=example,DC=com
	// dnsName and netBIOSName qualify usernames, as in ann@corp.example.com and CORP\ann. They are
	// empty if the service account cannot read them.
	dnsName, netBIOSName string
	lockoutDuration      time.Duration // zero if locks last until an administrator ends them
	policy               passwordPolicy
}

type cachedDomain struct {
	domain
	expires time.Time
}

func (dom domain) isActiveDirectory() bool { return dom.dn != "" }

// userFilter returns the LDAP filter that selects the users who also match condition.
func (dom domain) userFilter(c Config, condition string) string {
	if dom.isActiveDirectory() {
		condition += userAccountFilter
	}
	return "(&" + c.Filter + condition + ")"
}

// loadDomain finds out whether the server is Active Directory, and returns its domain. It queries
// the server only if the cached result has expired.
func (d *Repository) loadDomain(ctx context.Context, c *conn) (domain, error) {
	if cached := d.domain.Load(); cached != nil && time.Now().Before(cached.expires) {
		return cached.domain, nil
	}
	root, err := d.readEntry(ctx, c, "", anyEntryFilter, "supportedCapabilities", "defaultNamingContext", "configurationNamingContext")
	if err != nil {
		return domain{}, err
	}
	var dom domain
	if slices.Contains(root.GetEqualFoldAttributeValues("supportedCapabilities"), activeDirectoryOID) {
		dom, err = d.readDomain(ctx, c, root.GetEqualFoldAttributeValue("defaultNamingContext"), root.GetEqualFoldAttributeValue("configurationNamingContext"))
	} else if d.config.ActiveDirectory {
		err = fmt.Errorf("%w: %w", identity.ErrUnavailable, ErrNotActiveDirectory)
	}
	if err != nil {
		return domain{}, err
	}
	d.domain.Store(&cachedDomain{dom, time.Now().Add(schemaTTL)})
	return dom, nil
}

// readDomain reads a domain's names and its default password policy.
func (d *Repository) readDomain(ctx context.Context, c *conn, dn, configurationDN string) (domain, error) {
	head, err := d.readEntry(ctx, c, dn, anyEntryFilter, "lockoutDuration", "minPwdLength", "minPwdAge", "pwdHistoryLength", "pwdProperties")
	if err != nil {
		return domain{}, err
	}
	partitions, err := d.searchEntries(ctx, c, "CN=Partitions,"+configurationDN, ldap.ScopeSingleLevel, 0, equalityFilter("nCName", dn), "dnsRoot", "nETBIOSName")
	if isTransient(err) {
		return domain{}, err
	}
	dom := domain{dn: dn, lockoutDuration: parseInterval(intValue(head, "lockoutDuration")), policy: parsePasswordPolicy(head)}
	for _, partition := range partitions {
		dom.dnsName = cmp.Or(dom.dnsName, partition.GetEqualFoldAttributeValue("dnsRoot"))
		dom.netBIOSName = cmp.Or(dom.netBIOSName, partition.GetEqualFoldAttributeValue("nETBIOSName"))
	}
	return dom, nil
}

// contains reports whether an entry is in this domain, and not in a child domain or another one.
// A global catalog returns the entries of all domains.
func (dom domain) contains(dn string) bool {
	own, ownErr := ldap.ParseDN(dom.dn)
	entry, err := ldap.ParseDN(dn)
	if ownErr != nil || err != nil || !own.AncestorOfFold(entry) {
		return false
	}
	topmost := entry.RDNs[len(entry.RDNs)-len(own.RDNs)-1]
	return !slices.ContainsFunc(topmost.Attributes, func(a *ldap.AttributeTypeAndValue) bool { return containsFold([]string{"DC"}, a.Type) })
}

// intValue returns the value of a numeric attribute, or zero if it is absent or malformed.
func intValue(e *ldap.Entry, attribute string) int64 {
	n, err := strconv.ParseInt(e.GetEqualFoldAttributeValue(attribute), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Windows measures time in ticks of 100 ns, and counts points in time from the year 1601.
const (
	ticksPerSecond    = 10_000_000
	secondsBefore1970 = 11_644_473_600
)

// parseFileTime converts a Windows timestamp. It returns the zero time for the values that mean
// "never": zero, and any time after the year 9999.
func parseFileTime(ticks int64) time.Time {
	t := time.Unix(ticks/ticksPerSecond-secondsBefore1970, ticks%ticksPerSecond*100).UTC()
	if ticks <= 0 || t.After(indefinitely()) {
		return time.Time{}
	}
	return t
}

// parseInterval converts a duration of a domain policy, which is stored as a negative number of
// ticks. It returns zero for "forever", which is stored as a very large number.
func parseInterval(ticks int64) time.Duration {
	const century = 100 * 365 * 24 * 3600 * ticksPerSecond
	if ticks >= 0 || ticks < -century {
		return 0
	}
	return time.Duration(-ticks) * 100
}

// indefinitely returns a time in the year 9999, as the end of a lockout that lasts until an
// administrator unlocks the account.
func indefinitely() time.Time { return time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC) }
