package catalog

import (
	"context"
	"net/url"
	"strings"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// AttributeLogin returns the version and the application under which a new login on p is counted. gotoURL is
// where the login returns to. The caller must have checked that it is an allowed redirect target, because
// repeating that check would cost more than all the counting.
func (c *Catalog) AttributeLogin(ctx context.Context, p *Plan, settings *realm.Settings, gotoURL string) journey.Attribution {
	a := journey.Attribution{VersionNumber: p.versionNumber}
	path, query, _ := strings.Cut(gotoURL, "?")
	if origin := cutOrigin(path); origin != "" && !strings.EqualFold(origin, settings.Deployment.PublicOrigin) {
		a.Application = strings.ToLower(origin)
	} else if strings.Contains(path, "/oauth2/") {
		if client, err := c.Client(ctx, p.Realm, parseClientID(query)); err == nil { // statistics must not fail a login
			a.Application = client.ID
		}
	}
	return a
}

// cutOrigin returns the scheme, host and port of a URL without a query, or "" if the URL is relative.
func cutOrigin(target string) string {
	scheme, rest, isAbsolute := strings.Cut(target, "://")
	if !isAbsolute || strings.ContainsAny(scheme, "/#") {
		return ""
	}
	if end := strings.IndexAny(rest, "/#"); end >= 0 {
		return target[:len(target)-len(rest)+end]
	}
	return target
}

// parseClientID returns the parameter client_id in a query string. It decodes only that parameter, because
// it runs at the start of each login.
func parseClientID(query string) string {
	for parameter := range strings.SplitSeq(query, "&") {
		if escaped, found := strings.CutPrefix(parameter, "client_id="); found {
			id, _ := url.QueryUnescape(escaped) // a malformed ID becomes "", which no client has
			return id
		}
	}
	return ""
}

// numberPlan sets the version number of a journey that has just been compiled. If the journey changes
// meanwhile, the number may belong to the change, so it stays unknown. Such a plan is already stale.
func (c *Catalog) numberPlan(ctx context.Context, t *compiledTree) error {
	if c.LookupVersionNumber == nil || t.isDerived {
		return nil
	}
	number, err := c.LookupVersionNumber(ctx, t.plan.Realm, t.plan.Name)
	if err != nil {
		return err
	}
	return c.documents.ViewDocuments(ctx, func(get realm.DocumentGetter) error {
		unchanged, err := t.isUpToDate(get, t.plan.Realm)
		if unchanged {
			t.plan.versionNumber = number
		}
		return err
	})
}
