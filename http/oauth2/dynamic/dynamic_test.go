package dynamic

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

func TestRedirectURIs(t *testing.T) {
	for _, uri := range []string{"https://app.example.com/cb?a=1", "http://localhost:3000/cb", "http://127.0.0.1/", "http://[::1]:1/cb", "cursor://auth/cb", "com.example.app:/cb"} {
		if err := checkRedirectURI(uri); err != nil {
			t.Errorf("%s: %v", uri, err)
		}
	}
	for _, uri := range []string{
		"", "/cb", "http://app.example.com/", "HTTP://app.example.com/", "http://localhost.example.com/", "https://bank.example.com@example.org/", "https://*.example.com/",
		"https://app.example.com/#a", "https://\u0430pp.example.com/", "https://%D0%B0pp.example.com/", "JavaScript:alert(1)", "data:text/html,a", "ftp://example.com/",
		"https:example.com", "https://app.example.com/" + strings.Repeat("a", maxRedirectURIBytes),
	} {
		if checkRedirectURI(uri) == nil {
			t.Errorf("%s is accepted", uri)
		}
	}
}

func TestInvalidMetadata(t *testing.T) {
	for _, field := range []string{
		`"grant_types":["client_credentials"]`, `"response_types":["token"]`, `"token_endpoint_auth_method":"private_key_jwt"`,
		`"client_name":1`, `"redirect_uris":["https://b.example.com"]`, `"dpop_bound_access_tokens": true`,
	} {
		_, err := parseMetadata([]byte(`{"redirect_uris":["https://a.example.com"],`+field+`}`), authBasic)
		if invalid, ok := errors.AsType[*MetadataError](err); !ok || invalid.Code != "invalid_client_metadata" {
			t.Errorf("%s: got %v", field, err)
		}
	}
}

func FuzzParseMetadata(f *testing.F) {
	f.Add([]byte(`{"redirect_uris":["http://localhost/cb"],"client_name":"a\u202e\nb","grant_types":["authorization_code","implicit"]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseMetadata(data, authNone)
		if err != nil {
			if _, ok := errors.AsType[*MetadataError](err); !ok {
				t.Fatalf("got an error of type %T", err)
			}
			return
		}
		if strings.ContainsFunc(m.Name, func(c rune) bool { return !unicode.IsGraphic(c) }) || len(m.GrantTypes) > 1 && m.GrantTypes[1] != grantRefresh {
			t.Fatalf("accepted %+v", m)
		}
		if !json.Valid([]byte(strings.TrimPrefix(string(data), "\ufeff"))) {
			t.Fatal("accepted invalid JSON")
		}
	})
}

func TestDocumentURLs(t *testing.T) {
	policy := &realm.DynamicClientPolicy{MetadataDocuments: true}
	for id, want := range map[string]bool{
		"https://example.com/c.json": true, "https://example.com:8443/c?v=1": true, "http://example.com/c": false, "https://example.com": false, "https://example.com/": false,
		"https://a@example.com/c": false, "https://example.com/c#": false, "https://example.com/a/../c": false, "https://example.com/%2e/c": false, "https:///c": false,
	} {
		if got := allowsDocumentURL(policy, id); got != want {
			t.Errorf("%s: got %v, want %v", id, got, want)
		}
	}
}

// countingTransport counts requests, and fails each of them without a connection.
type countingTransport struct{ requests int }

func (c *countingTransport) RoundTrip(*http.Request) (*http.Response, error) {
	c.requests++
	return nil, errors.New("no network")
}

func TestDownloadsAreLimited(t *testing.T) {
	transport := &countingTransport{}
	c := newDocumentCache(&http.Client{Transport: transport})
	get := func(source string) {
		_, err := c.get(t.Context(), "https://example.com/c", source, time.Unix(1e9, 0))
		if _, ok := errors.AsType[*unavailable.Error](err); !ok {
			t.Fatalf("got %v, want an outage", err)
		}
	}
	for range 2 * downloadBurst {
		get("one source")
	}
	for range maxDownloads {
		c.downloads <- struct{}{}
	}
	if get("another source"); transport.requests != downloadBurst {
		t.Errorf("%d downloads, want %d", transport.requests, downloadBurst)
	}
}

func TestClientNeverOutlivesRealmLifetimes(t *testing.T) {
	p := realm.DefaultProvider()
	for realmLifetime, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, time.Hour: maxJWTLifetime} {
		p.AccessTokenLifetime = realmLifetime
		if got := p.ForClient(newDocumentClient(&p, Metadata{})); got.AccessTokenLifetime != want || !got.AccessTokens.JWT {
			t.Errorf("realm lifetime %v: got %v, want a JWT of %v", realmLifetime, got.AccessTokenLifetime, want)
		}
	}
}

func TestEvictionMakesRoomAndSparesUsedClients(t *testing.T) {
	now := time.Unix(1e9, 0)
	rapid.Check(t, func(t *rapid.T) {
		stored, usedBy := make([]realm.Registration, rapid.IntRange(0, 90).Draw(t, "count")), map[string]int{}
		for i := range stored {
			stored[i] = realm.Registration{
				ID: strconv.Itoa(i), Source: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "source"), FirstUser: rapid.SampledFrom([]string{"", "ann", "ann", "bob"}).Draw(t, "user"),
				Expires: now.Add(time.Duration(rapid.IntRange(-1, 20).Draw(t, "hours")) * time.Hour),
			}
			if stored[i].FirstUser != "" && !stored[i].HasExpired(now) {
				usedBy[stored[i].FirstUser]++
			}
		}
		limit := rapid.IntRange(1, 90).Draw(t, "limit")
		evict, ok := planEviction(stored, limit, now)
		if protected := min(usedBy["ann"], protectedClientsPerUser) + min(usedBy["bob"], protectedClientsPerUser); ok != (protected < limit) {
			t.Fatalf("ok is %v with %d protected clients", ok, protected)
		}
		if ok && len(stored)-len(evict) >= limit {
			t.Fatalf("%d clients remain", len(stored)-len(evict))
		}
		for _, reg := range evict {
			if reg.FirstUser != "" && !reg.HasExpired(now) {
				if usedBy[reg.FirstUser]--; usedBy[reg.FirstUser] < protectedClientsPerUser {
					t.Fatalf("evicted a protected client of %s", reg.FirstUser)
				}
			}
		}
	})
}

func TestFloodEvictsItsOwnClients(t *testing.T) {
	now := time.Unix(1e9, 0)
	stored := []realm.Registration{
		{ID: "real", Source: "a", Expires: now.Add(1)}, {ID: "newer", Source: "b", Expires: now.Add(3)}, {ID: "older", Source: "b", Expires: now.Add(2)},
	}
	if evict, _ := planEviction(stored, 3, now); len(evict) != 1 || evict[0].ID != "older" {
		t.Errorf("evicted %+v", evict)
	}
}
