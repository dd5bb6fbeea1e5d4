package passkey

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"
	"github.com/google/uuid"

	"sojourn/internal/users/factor"
)

// Party is who asks for a signature.
type Party struct {
	// Domain is the relying party's id; empty is the host of the page that asked.
	Domain string
	// Origins are the pages and applications whose signatures are taken.
	Origins []string
	// Verified demands that the authenticator has verified its user.
	Verified bool
}

// Made is a credential that an authenticator has made.
type Made struct {
	Credential string // its id in base64url
	Key        *factor.Key
	SignCount  uint32
	Name       string
	// Attestation is how far the authenticator vouches for itself, NONE or SELF; Model is its
	// AAGUID.
	Attestation, Model string
}

var errCeremony = errors.New("invalid passkey")

// Register verifies a new credential: a signature over the challenge, in base64, by a key of
// one of the algorithms. What an authenticator's maker vouches for is not looked at.
func (p Party) Register(posted Posted, challenge string, algorithms []int) (Made, error) {
	if len(posted.Parts) < 2 {
		return Made{}, errCeremony
	}
	object, err := numbers(posted.Parts[0])
	if err != nil {
		return Made{}, err
	}
	id, err := base64.RawURLEncoding.DecodeString(posted.Parts[1])
	if err != nil {
		return Made{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	response := protocol.CredentialCreationResponse{PublicKeyCredential: credential(posted.Parts[1], id)}
	response.AttestationResponse.ClientDataJSON = []byte(posted.ClientData)
	response.AttestationResponse.AttestationObject = object
	parsed, err := response.Parse()
	if err != nil {
		return Made{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	attested := &parsed.Response.AttestationObject
	if _, certified := attested.AttStatement["x5c"]; certified || attested.Format != "packed" && attested.Format != "none" {
		attested.Format, attested.AttStatement, attested.SubStatements = "none", nil, nil
	}
	var wanted []protocol.CredentialParameter
	for _, algorithm := range algorithms {
		wanted = append(wanted, protocol.CredentialParameter{
			Type: protocol.PublicKeyCredentialType, Algorithm: webauthncose.COSEAlgorithmIdentifier(algorithm),
		})
	}
	_, err = parsed.Verify(signed(challenge), p.domain(parsed.Response.CollectedClientData.Origin), p.Origins, nil, nil,
		protocol.TopOriginExplicitVerificationMode, false, p.Verified, true, nil, wanted, protocol.AttestationPolicy{}, protocol.SignaturePolicy{})
	if err != nil {
		return Made{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	key, err := keyOf(attested.AuthData.AttData.CredentialPublicKey)
	if err != nil {
		return Made{}, err
	}
	made := Made{
		Credential: posted.Parts[1], Key: key, SignCount: attested.AuthData.Counter,
		Name: factor.NameOf(strings.Join(posted.Parts[2:], "::")), Attestation: "NONE",
	}
	if attested.Format == "packed" {
		made.Attestation = "SELF"
	}
	if model, err := uuid.FromBytes(attested.AuthData.AttData.AAGUID); err == nil {
		made.Model = model.String()
	}
	return made, nil
}

// Used says which credential has signed, and for which user by its own account. Neither is
// proven yet.
func (o Posted) Used() (credential, handle string) {
	if len(o.Parts) > 3 {
		handle = strings.Join(o.Parts[3:], "::")
	}
	if len(o.Parts) > 2 {
		credential = o.Parts[2]
	}
	return credential, handle
}

// Authenticate verifies a signature over the challenge, in base64, by a device, and returns
// how many it has made.
func (p Party) Authenticate(posted Posted, challenge string, d factor.Device) (count uint32, err error) {
	name, _ := posted.Used()
	if name == "" || name != d.Credential {
		return 0, errCeremony
	}
	id, err := base64.RawURLEncoding.DecodeString(name)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	response := protocol.CredentialAssertionResponse{PublicKeyCredential: credential(name, id)}
	response.AssertionResponse.ClientDataJSON = []byte(posted.ClientData)
	if response.AssertionResponse.AuthenticatorData, err = numbers(posted.Parts[0]); err != nil {
		return 0, err
	}
	if response.AssertionResponse.Signature, err = numbers(posted.Parts[1]); err != nil {
		return 0, err
	}
	parsed, err := response.Parse()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	key, err := coseOf(d.Key)
	if err != nil {
		return 0, err
	}
	err = parsed.Verify(signed(challenge), p.domain(parsed.Response.CollectedClientData.Origin), "", p.Origins, nil, nil,
		protocol.TopOriginExplicitVerificationMode, false, p.Verified, true, key, protocol.SignaturePolicy{})
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	return parsed.Response.AuthenticatorData.Counter, nil
}

// UserVerified reports whether an assertion says that the authenticator verified its user, for example
// by a PIN or a fingerprint. The flag can be trusted once Authenticate has accepted the assertion.
func (o Posted) UserVerified() bool {
	const flagsAt = 32 // after the hash of the relying party ID
	data, err := numbers(o.Parts[0])
	return err == nil && len(data) > flagsAt && protocol.AuthenticatorFlags(data[flagsAt]).HasUserVerified()
}

func credential(name string, id []byte) protocol.PublicKeyCredential {
	return protocol.PublicKeyCredential{
		Credential: protocol.Credential{ID: name, Type: string(protocol.PublicKeyCredentialType)}, RawID: id,
	}
}

// signed is a challenge as browsers write it into what is signed.
func signed(challenge string) string {
	return strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(challenge)
}

// domain is the relying party's id for a page of an origin.
func (p Party) domain(origin string) string {
	if p.Domain != "" {
		return p.Domain
	}
	page, err := url.Parse(origin)
	if err != nil {
		return ""
	}
	return page.Hostname()
}
