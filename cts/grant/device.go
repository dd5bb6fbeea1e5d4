package grant

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/big"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/codec"
	"sojourn/internal/realm"
)

// DeviceRequest is a stored device authorization request (RFC 8628). It is pending until a user
// approves or denies it.
type DeviceRequest struct {
	// ID is random, and ties the request to its device code. The key in the store cannot do that,
	// because a user code may be issued again after it has expired.
	ID token.ID
	// Params holds the parameters of the authorization request as a query string, until the decision.
	Params string
	// Decision is zero while the request is pending.
	Decision DeviceDecision

	key     token.ID // derived from the realm and the user code
	slot    token.ID // the record that counts against the limits on pending requests
	seq     uint64
	expires time.Time
}

// DeviceDecision is a user's response to a DeviceRequest.
type DeviceDecision struct {
	// Approval is an encrypted token of the kind DeviceApproval. It is empty if the request was denied.
	Approval string
	// Session is the session of the user who decided. It is zero if the user canceled the login.
	Session session.ID
}

// IsPending reports whether the request is still waiting for a decision.
func (d DeviceRequest) IsPending() bool { return d.seq == 1 }

// ErrNoDeviceRequest means that a user code is wrong or has expired.
var ErrNoDeviceRequest = errors.New("no such device authorization request")

const deviceRequestVersion = 1

func (d *DeviceRequest) serialize(c *codec.Codec) {
	v := byte(deviceRequestVersion)
	if c.Serialize(&v); v != deviceRequestVersion {
		c.Fail("the device authorization request has version %d, but this release reads versions 1 to %d", v, deviceRequestVersion)
	}
	c.SerializeBytes(d.ID[:])
	c.SerializeBytes(d.slot[:])
	c.SerializeBytes(d.Decision.Session[:])
	c.Serialize(&d.Params, &d.Decision.Approval)
}

// DeviceStart holds the arguments of StartDeviceRequest.
type DeviceStart struct {
	Realm    realm.Name
	Client   *realm.Client
	Settings realm.DeviceFlowSettings
	// Network identifies the network of an anonymous caller, and is empty if the client has
	// authenticated.
	Network string
	// Params becomes DeviceRequest.Params.
	Params string
}

// maxUserCodeTries limits how often a user code is generated again because it is already in use.
const maxUserCodeTries = 5

// StartDeviceRequest stores a pending request, and returns its device code and user code. When it
// returns, every member knows both codes. It returns ErrTooManyDeviceRequests if a limit is reached.
func (s *Service) StartDeviceRequest(ctx context.Context, start DeviceStart) (deviceCode, userCode string, err error) {
	if err := s.deviceStarts.Acquire(ctx, 1); err != nil {
		return "", "", err
	}
	defer s.deviceStarts.Release(1)
	d := DeviceRequest{Params: start.Params}
	if _, err := io.ReadFull(s.config.Rand, d.ID[:]); err != nil {
		return "", "", fmt.Errorf("generate the ID of a device authorization request: %w", err)
	}
	code := Token{Kind: DeviceCode, Grant: Grant{
		Realm: start.Realm, Client: start.Client.ID, Nonce: string(d.ID[:]), GrantedAt: s.config.Now().UTC(),
		Binding: Binding{ClientID: start.Client.StableID, ClientCreated: start.Client.Created},
	}}
	code.Issued, code.Expires = s.validityPeriod(start.Settings.Lifetime)
	d.expires = code.Expires
	if d.slot, err = s.reserveDeviceSlot(ctx, start, d); err != nil {
		return "", "", err
	}
	for range maxUserCodeTries {
		if userCode, err = s.newUserCode(start.Settings); err != nil {
			return "", "", err
		}
		d.key = deviceRequestKey(start.Realm, userCode)
		switch _, created, err := s.putDeviceRequest(ctx, d); {
		case err != nil:
			return "", "", err
		case created:
			code.ID = d.key
			s.counters.deviceCodes.Add(1)
			return s.config.Keys().seal(code), userCode, nil
		}
	}
	return "", "", ErrTooManyDeviceRequests
}

// newUserCode returns a user code whose characters are chosen uniformly at random.
func (s *Service) newUserCode(settings realm.DeviceFlowSettings) (string, error) {
	alphabet, code := settings.UserCodeAlphabet(), make([]rune, settings.UserCodeLength)
	for i := range code {
		n, err := rand.Int(s.config.Rand, big.NewInt(int64(len(alphabet))))
		if err != nil {
			return "", fmt.Errorf("generate a user code: %w", err)
		}
		code[i] = alphabet[n.Int64()]
	}
	return string(code), nil
}

func deviceRequestKey(r realm.Name, userCode string) token.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", r, userCode))
	return token.ID(sum[:])
}

func (s *Service) putDeviceRequest(ctx context.Context, d DeviceRequest) (stored token.Token, swapped bool, err error) {
	c := codec.NewEncoder(nil, errMalformed)
	d.serialize(&c)
	return s.config.Store.PutToken(ctx, token.Put{Kind: token.DeviceRequest, ID: d.key, Seq: d.seq, Expires: d.expires, Body: c.Bytes()})
}

// FindByUserCode returns the request with a normalized user code, or ErrNoDeviceRequest. It does not
// write or contact other members.
func (s *Service) FindByUserCode(ctx context.Context, r realm.Name, userCode string) (DeviceRequest, error) {
	return s.readDeviceRequest(ctx, deviceRequestKey(r, userCode))
}

// FindByDeviceCode returns the request of a valid token of the kind DeviceCode, or ErrExpired. It
// does not write or contact other members.
func (s *Service) FindByDeviceCode(ctx context.Context, code Token) (DeviceRequest, error) {
	d, err := s.readDeviceRequest(ctx, code.ID)
	if errors.Is(err, ErrNoDeviceRequest) || err == nil && string(d.ID[:]) != code.Nonce {
		return DeviceRequest{}, ErrExpired
	}
	return d, err
}

func (s *Service) readDeviceRequest(ctx context.Context, key token.ID) (DeviceRequest, error) {
	found, err := s.config.Store.ListTokens(ctx, token.DeviceRequest, key[:], 1)
	switch {
	case err != nil:
		return DeviceRequest{}, err
	case len(found) == 0:
		return DeviceRequest{}, ErrNoDeviceRequest
	}
	return decodeDeviceRequest(found[0])
}

func decodeDeviceRequest(t token.Token) (DeviceRequest, error) {
	d := DeviceRequest{key: t.ID, seq: t.Seq, expires: t.Expires}
	c := codec.NewDecoder(t.Body, errMalformed)
	d.serialize(&c)
	return d, c.Finish()
}

// DecideDeviceRequest stores the decision on the pending request d, and returns the request as it is
// then stored on every member. If another decision came first, the result has that one. It returns
// ErrNoDeviceRequest if d has expired.
func (s *Service) DecideDeviceRequest(ctx context.Context, d DeviceRequest, decision DeviceDecision) (DeviceRequest, error) {
	d.Params, d.Decision, d.seq = "", decision, 1
	stored, swapped, err := s.putDeviceRequest(ctx, d)
	switch {
	case errors.Is(err, token.ErrNotFound):
		return DeviceRequest{}, ErrNoDeviceRequest
	case err != nil:
		return DeviceRequest{}, err
	case swapped && decision.Session != session.ID{}: // otherwise an anonymous caller could start and cancel requests without limit
		s.releaseDeviceSlot(ctx, d.slot)
	}
	return decodeDeviceRequest(stored)
}

// ErrDeviceCodeUsed means that tokens were already issued for a device code.
const ErrDeviceCodeUsed InvalidTokenError = "the device code has been used"

// CheckUnredeemed returns ErrDeviceCodeUsed if this member's copy of the store shows that tokens were
// issued for approval. It saves the write that RedeemDeviceApproval needs to find that out.
func (s *Service) CheckUnredeemed(ctx context.Context, approval Token) error {
	err := s.CheckUnused(ctx, approval)
	if errors.Is(err, ErrInvalidToken) {
		return ErrDeviceCodeUsed
	}
	return err
}

// RedeemDeviceApproval is like RedeemCode, but for a token of the kind DeviceApproval. A second use
// returns ErrDeviceCodeUsed and does not revoke the grant, because repeated polls are no sign of theft.
func (s *Service) RedeemDeviceApproval(ctx context.Context, approval Token, lifetime time.Duration) error {
	created, err := s.storeNewGrant(ctx, approval, lifetime)
	switch {
	case err != nil:
		return err
	case !created:
		return ErrDeviceCodeUsed
	}
	s.counters.deviceCodesRedeemed.Add(1)
	return nil
}
