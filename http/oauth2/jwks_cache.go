package oauth2

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// published are the keys of clients that publish them. Each address is asked again when its keys
// are old, and when one is missing; never more than once in a while.
type published struct {
	call func(context.Context, script.Request) (script.Response, error) // that of Config

	mu   sync.Mutex
	sets map[string]*keySet // by address
}

func newPublished(call func(context.Context, script.Request) (script.Response, error)) *published {
	return &published{call: call, sets: map[string]*keySet{}}
}

// keySet is what an address has published. Who has its turn may use the rest.
type keySet struct {
	turn  chan struct{}
	keys  []jose.JSONWebKey
	err   error     // of the latest question
	read  time.Time // when keys came
	asked time.Time
}

const (
	maxSets    = 1000
	maxKeys    = 100
	keysFresh  = time.Hour      // keys are asked for again after that
	keysGood   = 24 * time.Hour // without an answer they count for so long
	askedAgain = time.Minute    // at the earliest
)

// of are a client's keys: those of its configuration, or those that it publishes. id is that of the
// key that is looked for.
func (p *published) of(ctx context.Context, c *realm.Client, id string, now time.Time) ([]jose.JSONWebKey, error) {
	if c.JWKSURL == "" {
		return keysIn(c.KeySet)
	}
	set := p.set(c.JWKSURL)
	select {
	case set.turn <- struct{}{}:
		defer func() { <-set.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	missing := id != "" && !has(set.keys, id)
	if (missing || now.Sub(set.read) >= keysFresh) && now.Sub(set.asked) >= askedAgain {
		set.asked = now
		// Who asks may give up, and others want to know as well.
		keys, err := p.ask(context.WithoutCancel(ctx), c.JWKSURL)
		if set.err = err; err == nil {
			set.keys, set.read = keys, now
		}
	}
	if set.err != nil && id != "" && !has(set.keys, id) { // it may be there now
		return nil, set.err
	}
	if now.Sub(set.read) >= keysGood {
		return nil, cmp.Or(set.err, error(errClient))
	}
	return set.keys, nil
}

func has(keys []jose.JSONWebKey, id string) bool {
	for _, key := range keys {
		if key.KeyID == id {
			return true
		}
	}
	return false
}

// set is the one of an address. When there are too many one is forgotten.
func (p *published) set(address string) *keySet {
	p.mu.Lock()
	defer p.mu.Unlock()
	set := p.sets[address]
	if set == nil {
		for other := range p.sets {
			if len(p.sets) < maxSets {
				break
			}
			delete(p.sets, other)
		}
		set = &keySet{turn: make(chan struct{}, 1)}
		p.sets[address] = set
	}
	return set
}

// ask reads the keys at an address. Why that fails is no fault of who asks: a *unavailable.Error.
func (p *published) ask(ctx context.Context, address string) ([]jose.JSONWebKey, error) {
	if p.call == nil {
		return nil, errClient
	}
	answer, err := p.call(ctx, script.Request{Method: http.MethodGet, URL: address, Headers: map[string][]string{"Accept": {"application/json"}}})
	if err == nil && answer.Status != http.StatusOK {
		err = fmt.Errorf("status %d", answer.Status)
	}
	var keys []jose.JSONWebKey
	if err == nil {
		keys, err = keysIn(answer.Body)
	}
	if err != nil {
		return nil, &unavailable.Error{Reason: fmt.Sprintf("cannot fetch the client's JWKS from %s: %v", address, err), RetryAfter: askedAgain}
	}
	return keys, nil
}

// keysIn reads the public keys of a JWK set, or that of a certificate in PEM. Keys of kinds that
// are not known are passed over.
func keysIn(text string) ([]jose.JSONWebKey, error) {
	if strings.HasPrefix(strings.TrimSpace(text), "-----BEGIN") {
		block, _ := pem.Decode([]byte(strings.TrimSpace(text)))
		if block == nil {
			return nil, errClient
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a client's certificate: %w", err)
		}
		return []jose.JSONWebKey{{Key: certificate.PublicKey}}, nil
	}
	if text == "" {
		return nil, nil
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal([]byte(text), &set); err != nil {
		return nil, fmt.Errorf("read a client's keys: %w", err)
	}
	var keys []jose.JSONWebKey
	for _, raw := range set.Keys[:min(len(set.Keys), maxKeys)] {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) != nil {
			continue
		}
		if public := key.Public(); public.Valid() { // a shared secret has none
			keys = append(keys, public)
		}
	}
	return keys, nil
}
