package daemon

import (
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// TestReimportExistingUser checks that a user who is imported again with the same password keeps the account and its
// sessions. A different password ends the sessions, and a different ID makes it a different account.
func TestReimportExistingUser(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	account := func() string {
		t.Helper()
		who, err := s.store.Identity(t.Context(), alphaRealm, s.demo.User)
		if err != nil || who.AccountID() == "" {
			t.Fatalf("the account is %q, %v", who.AccountID(), err)
		}
		return who.AccountID()
	}
	imported := func(password string) {
		t.Helper()
		line := fmt.Sprintf(`{"username":%q,%s}`, s.demo.User, password)
		if a := s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true&allowDifferentId=true", line, s.operatorHeader()...); a.field(t, "replaced") != "1" {
			t.Fatalf("import: %d %s", a.status, a.text)
		}
	}
	who, err := s.store.Identity(t.Context(), alphaRealm, s.demo.User)
	if err != nil {
		t.Fatal(err)
	}
	first, token := account(), s.token()
	imported(fmt.Sprintf(`"_hash":%q`, string(who.Hash)))
	if account() != first || !s.valid(token) {
		t.Errorf("the same user imported again: account %s, before %s; the session is valid: %t", account(), first, s.valid(token))
	}
	imported(`"userpassword":"Another-Person-2"`)
	if account() != first || s.valid(token) || !s.user(nil).Revocation().RevokesToken(time.Time{}) {
		t.Errorf("another password imported: account %s, before %s; the session is valid: %t", account(), first, s.valid(token))
	}
	imported(fmt.Sprintf(`"_hash":%q`, string(who.Hash)))
	token = s.token()
	imported(fmt.Sprintf(`"entryUUID":"another","_hash":%q`, string(who.Hash)))
	if account() != "another" || s.valid(token) {
		t.Errorf("another user imported: account %s, before %s; the session is valid: %t", account(), first, s.valid(token))
	}
}

// TestImportedHashes checks that a hash without a work factor is never stored unwrapped, and that the first login
// replaces it. Importing the user again neither ends sessions nor restores the old hash.
func TestImportedHashes(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	sum := sha1.Sum([]byte(s.demo.Password + "saltsalt"))
	line := fmt.Sprintf(`{"username":%q,"_hash":"{SSHA}%s"}`, s.demo.User, base64.StdEncoding.EncodeToString(append(sum[:], "saltsalt"...)))
	stored := func() identity.Hash {
		t.Helper()
		a := s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true", line, s.operatorHeader()...)
		who, err := s.store.Identity(t.Context(), alphaRealm, s.demo.User)
		if a.field(t, "replaced") != "1" || err != nil {
			t.Fatalf("import: %d %s, %v", a.status, a.text, err)
		}
		return who.Hash
	}
	if !password.IsWrapped(stored()) {
		t.Error("the weak hash was stored without being wrapped")
	}
	token := s.token()
	if renewed := stored(); password.NeedsRehash(renewed, s.hashing.Params()) || !s.valid(token) {
		t.Errorf("after a login and a second import, the old hash is back or the session has ended (ended: %t)", !s.valid(token))
	}
}

// TestHashesImportedByPreviousRelease covers hashes that the previous release stored unchanged and without
// ImportedHash. After a login has replaced such a hash, a repeated import of the same file still recognizes it.
func TestHashesImportedByPreviousRelease(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	key, err := pbkdf2.Key(sha256.New, s.demo.Password, []byte("saltsalt"), 1000, 32)
	if err != nil {
		t.Fatal(err)
	}
	text := func(b []byte) string { return strings.ReplaceAll(base64.RawStdEncoding.EncodeToString(b), "+", ".") }
	hash := "$pbkdf2-sha256$1000$" + text([]byte("saltsalt")) + "$" + text(key)
	if _, err := s.store.UpdateIdentity(t.Context(), alphaRealm, s.demo.User, identity.SetPassword{Hash: identity.Hash(hash)}); err != nil {
		t.Fatal(err)
	}
	token := s.token()
	line := fmt.Sprintf(`{"username":%q,"_hash":%q}`, s.demo.User, hash)
	a := s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true", line, s.operatorHeader()...)
	who, err := s.store.Identity(t.Context(), alphaRealm, s.demo.User)
	if a.field(t, "replaced") != "1" || err != nil || password.NeedsRehash(who.Hash, s.hashing.Params()) || !s.valid(token) {
		t.Errorf("import: %s, %v; the old hash is back or the session has ended (ended: %t)", a.text, err, !s.valid(token))
	}
}
