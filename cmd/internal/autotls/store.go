package autotls

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"

	"golang.org/x/crypto/acme"

	"sojourn/internal/realm"
)

// Store is the replicated store (cts.Store).
type Store interface {
	// Document returns the latest version of a document, and LastKnownDocument this member's version,
	// which is readable without a quorum.
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	LastKnownDocument(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// PutDocument returns when every member that is ready has the document.
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
}

// body is the body of a document of kind realm.KindACME.
type body struct {
	// State is the encrypted JSON of a state, with the domain as associated data.
	State []byte `json:"state"`
}

// snapshot is one revision of the stored state, with the certificates to serve.
type snapshot struct {
	state

	revision    string           // empty if there is no document
	certificate *tls.Certificate // nil before the first issuance
	challenge   *tls.Certificate // nil unless a challenge is pending
}

// lastKnown returns this member's copy of the state. While that is missing or unreadable, as during
// a restore, it returns the previous one.
func (m *Manager) lastKnown() *snapshot {
	cached := m.cached.Load()
	doc, err := m.config.Store.LastKnownDocument(realm.KindACME, realm.Root, m.config.Domain)
	if err != nil || doc.Rev == cached.revision {
		return cached
	}
	decoded, err := m.decode(doc)
	if err != nil {
		return cached
	}
	m.cached.Store(decoded)
	return decoded
}

// load returns the latest state, which needs a quorum.
func (m *Manager) load(ctx context.Context) (*snapshot, error) {
	doc, err := m.config.Store.Document(ctx, realm.KindACME, realm.Root, m.config.Domain)
	if errors.Is(err, realm.ErrNoDocument) {
		return &snapshot{}, nil
	}
	if err != nil {
		return nil, err
	}
	return m.decode(doc)
}

// decode decrypts a document. One that was encrypted with another cluster secret, as after restoring
// another cluster's backup, counts as empty.
func (m *Manager) decode(doc realm.Document) (*snapshot, error) {
	var stored body
	if err := json.Unmarshal(doc.Body, &stored); err != nil {
		return nil, err
	}
	s := &snapshot{revision: doc.Rev}
	plaintext, ok := m.keys.Decrypt(stored.State, []byte(m.config.Domain))
	if !ok {
		return s, nil
	}
	err := json.Unmarshal(plaintext, &s.state)
	if err == nil && len(s.Chain) > 0 {
		s.certificate, err = newKeyPair(s.Chain, s.Key)
	}
	if err == nil && s.Order.Token != "" {
		s.challenge, err = newChallengeCertificate(s.state, m.config.Domain)
	}
	return s, err
}

// save replaces the given revision of the state, and returns the new revision. It fails with
// realm.ErrConflict if another leader has written since.
func (m *Manager) save(ctx context.Context, s state, revision string) (string, error) {
	plaintext, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	doc := realm.Document{Kind: realm.KindACME, Realm: realm.Root, ID: m.config.Domain}
	if doc.Body, err = json.Marshal(body{State: m.keys.Encrypt(plaintext, []byte(m.config.Domain))}); err != nil {
		return "", err
	}
	doc, _, err = m.config.Store.PutDocument(ctx, doc, realm.Precondition{IfMatch: revision, IfNoneMatch: revision == ""})
	return doc.Rev, err
}

// newKeyPair returns an error unless the chain starts with a certificate for the key.
func newKeyPair(chain [][]byte, rawKey []byte) (*tls.Certificate, error) {
	key, err := parseKey(rawKey)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return nil, err
	}
	if !key.PublicKey.Equal(leaf.PublicKey) {
		return nil, errors.New("the certificate is for another key")
	}
	return &tls.Certificate{Certificate: chain, PrivateKey: key, Leaf: leaf}, nil
}

func newChallengeCertificate(s state, domain string) (*tls.Certificate, error) {
	key, err := parseKey(s.AccountKey)
	if err != nil {
		return nil, err
	}
	certificate, err := (&acme.Client{Key: key}).TLSALPN01ChallengeCert(s.Order.Token, domain)
	return &certificate, err
}

func parseKey(raw []byte) (*ecdsa.PrivateKey, error) {
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), raw)
	if err != nil {
		return nil, fmt.Errorf("read a private key: %w", err)
	}
	return key, nil
}
