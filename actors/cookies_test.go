package actors

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/clientside"
	"sojourn/internal/realm"
)

// testCookies returns a cookie codec whose keys are derived from fill.
func testCookies(t testing.TB, fill byte) *clientside.Codec {
	t.Helper()
	var all []clientside.Key
	for _, p := range []clientside.Purpose{clientside.Session, clientside.PersistentCookie} {
		for _, a := range []clientside.Algorithm{clientside.HS256, clientside.Direct} {
			secret := bytes.Repeat([]byte{fill + byte(p)}, a.SecretSize())
			all = append(all, clientside.Key{Purpose: p, Algorithm: a, Generation: 1, Active: true, Secret: secret})
		}
	}
	keys, err := clientside.NewKeys(all)
	if err != nil {
		t.Fatal(err)
	}
	return clientside.New(func() *clientside.Keys { return keys }, rand.Reader)
}

const (
	rememberID = "00000000-0000-4000-8000-000000000008"
	decideID   = "00000000-0000-4000-8000-000000000009"
)

// publishRemember stores a tree that accepts a persistent cookie, or else checks a password and sets the cookie.
func (m *testMember) publishRemember(name string) {
	m.docs.Put(realm.KindNode, decideID, `{"_type":{"_id":"PersistentCookieDecisionNode"},"idleTimeout":1}`)
	m.docs.Put(realm.KindNode, rememberID, `{"_type":{"_id":"SetPersistentCookieNode"},"idleTimeout":1,"maxLife":2}`)
	m.docs.Put(realm.KindTree, name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{
		%q:{"nodeType":"PersistentCookieDecisionNode","connections":{"true":%q,"false":%q}},
		%q:{"nodeType":"PageNode","connections":{"outcome":%q}},
		%q:{"nodeType":"DataStoreDecisionNode","connections":{"true":%q,"false":%q}},
		%q:{"nodeType":"SetPersistentCookieNode","connections":{"outcome":%q}}}}`,
		decideID, decideID, successNodeID, pageID, pageID, checkID, checkID, rememberID, failureNodeID, rememberID, successNodeID))
	m.catalog.Invalidate(realm.KindTree, realm.Root)
}

// startWithCookie starts the tree with a cookie in the request.
func (m *testMember) startWithCookie(t *testing.T, cookie string) journey.Reply {
	t.Helper()
	r := journey.StartRequest{Realm: realm.Root, Tree: "Remember"}
	r.Request.Headers = map[string][]string{"Cookie": {"other=x; session-jwt=" + cookie}}
	reply, err := m.Start(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// A successful login sets a persistent cookie that logs its user in. Each use renews the cookie, up to its maximum
// lifetime. Expired and malformed cookies are ignored.
func TestPersistentCookie(t *testing.T) {
	var passed atomic.Int64
	pass := func(d time.Duration) { passed.Add(int64(d)) }
	start := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	c := newClusterWith(t, 3, func(own *Config) {
		own.Effects.Cookies, own.Now = testCookies(t, 1), func() time.Time { return start.Add(time.Duration(passed.Load())) }
	})
	c.members[0].publishRemember("Remember")
	first := c.members[0].startWithCookie(t, "")
	if first.Ask == nil {
		t.Fatalf("the login finished without a cookie or a prompt: %+v", first.Done)
	}
	failed, err := c.members[1].answer(t, first.Ref, "demo", "wrong")
	if err != nil || failed.Done.Success || len(failed.Done.Cookies) > 0 {
		t.Fatalf("a failed login: %+v, %v", failed.Done, err)
	}
	first = c.members[0].startWithCookie(t, "")
	done, err := c.members[1].answer(t, first.Ref, "demo", "secret")
	if err != nil || !done.Done.Success || len(done.Done.Cookies) != 1 {
		t.Fatalf("the login: %+v, %v", done.Done, err)
	}
	made := done.Done.Cookies[0]
	if made.Name != "session-jwt" || made.MaxAge != time.Hour || !made.Secure || !made.HTTPOnly || made.Check() != nil {
		t.Errorf("the cookie is %+v, %v", made, made.Check())
	}
	again, err := c.members[2].answer(t, first.Ref, "demo", "secret")
	if err != nil || !reflect.DeepEqual(again.Done.Cookies, done.Done.Cookies) {
		t.Errorf("a retry: got %+v, %v; want the same cookie", again.Done, err)
	}

	pass(50 * time.Minute)
	used := c.members[2].startWithCookie(t, made.Value)
	if used.Done == nil || !used.Done.Success || used.Done.Session.Principal.Username != "demo" {
		t.Fatalf("with the cookie: got %+v, want a successful login as demo", used)
	}
	renewed := used.Done.Cookies[0]
	if renewed.Value == made.Value || renewed.MaxAge != time.Hour {
		t.Errorf("the renewed cookie is %+v, want a new value that lasts an hour", renewed)
	}
	pass(50 * time.Minute)
	if reply := c.members[0].startWithCookie(t, made.Value); reply.Done != nil {
		t.Error("the first cookie was accepted after its idle timeout")
	}
	last := c.members[0].startWithCookie(t, renewed.Value)
	if last.Done == nil || last.Done.Cookies[0].MaxAge != 20*time.Minute {
		t.Fatalf("renewed again: %+v", last)
	}
	pass(21 * time.Minute)
	for name, text := range map[string]string{
		"beyond its longest life": last.Done.Cookies[0].Value,
		"nothing":                 "",
		"another text":            "a.b.c",
	} {
		if reply := c.members[0].startWithCookie(t, text); reply.Done != nil {
			t.Errorf("%s: the cookie was accepted: %+v", name, reply.Done)
		}
	}
}

// A persistent cookie is rejected if it was modified, or if it was created with other cluster keys, for another
// purpose or realm, or with another tree's key.
func TestForgedCookies(t *testing.T) {
	m := newMemberWith(t, time.Now, func(own *Config) { own.Effects.Cookies = testCookies(t, 1) })
	m.publishRemember("Remember")
	now := time.Now()
	content := func(edit func(*clientside.Content)) clientside.Content {
		c := clientside.Content{
			ID: [16]byte{1}, Subject: "demo", Realm: "/", Issued: now, Expires: now.Add(time.Hour),
			Body: fmt.Appendf(nil, `{"v":1,"ends":%d}`, now.Add(time.Hour).Unix()),
		}
		edit(&c)
		return c
	}
	seal := func(k *clientside.Codec, p clientside.Purpose, edit func(*clientside.Content)) string {
		t.Helper()
		text, err := k.Seal(p, realm.ClientSide{Signing: realm.HS256, Encryption: realm.Direct}, content(edit))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	ours, asIs := testCookies(t, 1), func(*clientside.Content) {}
	good := seal(ours, clientside.PersistentCookie, asIs)
	if reply := m.startWithCookie(t, good); reply.Done == nil || !reply.Done.Success {
		t.Fatalf("with the valid cookie: got %+v, want success", reply)
	}
	for name, text := range map[string]string{
		"other keys":     seal(testCookies(t, 9), clientside.PersistentCookie, asIs),
		"a session":      seal(ours, clientside.Session, func(c *clientside.Content) { c.Body = nil }),
		"another realm":  seal(ours, clientside.PersistentCookie, func(c *clientside.Content) { c.Realm = "/alpha" }),
		"no user":        seal(ours, clientside.PersistentCookie, func(c *clientside.Content) { c.Subject = "" }),
		"another key":    seal(ours, clientside.PersistentCookie, func(c *clientside.Content) { c.Body = []byte(`{"v":1,"ends":9999999999,"key":"label x"}`) }),
		"another format": seal(ours, clientside.PersistentCookie, func(c *clientside.Content) { c.Body = []byte(`{"v":2,"ends":9999999999}`) }),
		"no body":        seal(ours, clientside.PersistentCookie, func(c *clientside.Content) { c.Body = nil }),
		"changed":        good[:len(good)-2] + strings.Map(func(r rune) rune { return 'A' + (r-'A'+1)%26 }, good[len(good)-2:]),
		"cut":            good[:len(good)-1],
		"longer":         good + "A",
	} {
		if reply := m.startWithCookie(t, text); reply.Done != nil {
			t.Errorf("%s: the cookie was accepted: %+v", name, reply.Done)
		}
		// A browser sends the older of two cookies first.
		if reply := m.startWithCookie(t, text+"; Session-JWT="+good); reply.Done == nil || !reply.Done.Success {
			t.Errorf("%s: the invalid cookie prevented a login with the valid one: %+v", name, reply)
		}
	}
	if text := fmt.Sprintf("%+v %#v", node.OpenCookie{Value: node.EncryptedCookie(good)}, node.EncryptedCookie(good)); strings.Contains(text, good) {
		t.Error("formatting a cookie reveals its value")
	}
}
