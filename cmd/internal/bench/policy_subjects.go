package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// policySubjectSpecs returns the cases for forward auth with policies.
func policySubjectSpecs() []subjectSpec {
	const oneHost, manyHosts = "http://app.example.com/items/%d/", "http://app%d.example.com/items/1/"
	spec := func(name, help string, count int, prefixFormat string) subjectSpec {
		return subjectSpec{name: name, help: help, needsStartedMember: true, build: func(_ *subjectBuilder, t *benchTarget, name string) Subject {
			return policySubject(name, t, count, prefixFormat)
		}}
	}
	return []subjectSpec{
		spec("policies-100", "forward-auth with a set of 100 policies for one host", 100, oneHost),
		spec("policies-10k", "policies-100 with 10,000 policies", 10_000, oneHost),
		spec("policies-10k-hosts", "policies-10k with one host for each policy", 10_000, manyHosts),
	}
}

// policiesPerRequest is how many policies the benchmark stores at once.
const policiesPerRequest = 500

// policySubject returns a case of forward auth with a set of count policies, which is named like the case. Each policy
// allows the URLs that start with prefixFormat, formatted with its number.
func policySubject(name string, t *benchTarget, count int, prefixFormat string) Subject {
	document := func(kind realm.DocumentKind, id, body string) changelog.Document {
		return changelog.Document{Address: changelog.Address{Kind: string(kind), Realm: "/", ID: id}, Body: json.RawMessage(body)}
	}
	store := func(ctx context.Context, c *client.Client) error {
		documents := []changelog.Document{document(realm.KindPolicySet, name, "{}")}
		for i := range count {
			const body = `{"active":true,"applicationName":%q,"resources":["%[2]s*","%[2]s*?*"],"actionValues":{"GET":true},` +
				`"subject":{"type":"AuthenticatedUsers"},"condition":{"type":"AuthLevel","authLevel":0}}`
			documents = append(documents, document(realm.KindPolicy, fmt.Sprint(name, "-", i), fmt.Sprintf(body, name, fmt.Sprintf(prefixFormat, i))))
		}
		for batch := range slices.Chunk(documents, policiesPerRequest) {
			if _, err := c.ApplyConfiguration(ctx, "/", changelog.Configuration{Documents: batch}, client.ApplyOptions{}); err != nil {
				return fmt.Errorf("store the policies: %w", err)
			}
		}
		return nil
	}
	var stored sync.Once
	var storeErr error
	return t.server.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		if stored.Do(func() { storeErr = t.operator().WithClient(ctx, store) }); storeErr != nil {
			return nil, storeErr
		}
		return prepareForwardAuth(ctx, r, t.server, t.user, "?realm=/&policySet="+name, fmt.Sprintf(prefixFormat, count/2)+"edit?tab=1")
	})
}
