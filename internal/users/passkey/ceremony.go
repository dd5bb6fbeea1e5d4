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

// RelyingParty holds the WebAuthn relying party settings against which passkeys are verified.
type RelyingParty struct {
	// ID is the relying party ID. If it is empty, the host name of the response's origin is used.
	ID string
	// Origins lists the web and app origins from which responses are accepted.
	Origins []string
	// RequireUserVerification rejects a response unless the authenticator verified the user, for
	// example by a PIN.
	RequireUserVerification bool
}

// Credential is a newly registered WebAuthn credential.
type Credential struct {
	ID        string // credential ID in base64url
	Key       *factor.Key
	SignCount uint32
	Name      string
	// Attestation is the attestation type, NONE or SELF. AAGUID identifies the authenticator's
	// model.
	Attestation, AAGUID string
}

var errCeremony = errors.New("invalid passkey")

// Register verifies the response of a WebAuthn registration ceremony and returns the new
// credential. challenge is in base64, and algorithms lists the allowed COSE algorithms. Attestation
// certificates are ignored.
func (p RelyingParty) Register(resp Response, challenge string, algorithms []int) (Credential, error) {
	if len(resp.Parts) < 2 {
		return Credential{}, errCeremony
	}
	object, err := parseByteList(resp.Parts[0])
	if err != nil {
		return Credential{}, err
	}
	id, err := base64.RawURLEncoding.DecodeString(resp.Parts[1])
	if err != nil {
		return Credential{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	response := protocol.CredentialCreationResponse{PublicKeyCredential: publicKeyCredential(resp.Parts[1], id)}
	response.AttestationResponse.ClientDataJSON = []byte(resp.ClientData)
	response.AttestationResponse.AttestationObject = object
	parsed, err := response.Parse()
	if err != nil {
		return Credential{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	attested := &parsed.Response.AttestationObject
	if _, certified := attested.AttStatement["x5c"]; certified || attested.Format != "packed" && attested.Format != "none" {
		attested.Format, attested.AttStatement, attested.SubStatements = "none", nil, nil
	}
	var allowedAlgorithms []protocol.CredentialParameter
	for _, algorithm := range algorithms {
		allowedAlgorithms = append(allowedAlgorithms, protocol.CredentialParameter{
			Type: protocol.PublicKeyCredentialType, Algorithm: webauthncose.COSEAlgorithmIdentifier(algorithm),
		})
	}
	_, err = parsed.Verify(toBase64URL(challenge), p.idForOrigin(parsed.Response.CollectedClientData.Origin), p.Origins, nil, nil,
		protocol.TopOriginExplicitVerificationMode, false, p.RequireUserVerification, true, nil, allowedAlgorithms, protocol.AttestationPolicy{}, protocol.SignaturePolicy{})
	if err != nil {
		return Credential{}, fmt.Errorf("%w: %w", errCeremony, err)
	}
	key, err := KeyFromCOSE(attested.AuthData.AttData.CredentialPublicKey)
	if err != nil {
		return Credential{}, err
	}
	created := Credential{
		ID: resp.Parts[1], Key: key, SignCount: attested.AuthData.Counter,
		Name: factor.NormalizeName(strings.Join(resp.Parts[2:], "::")), Attestation: "NONE",
	}
	if attested.Format == "packed" {
		created.Attestation = "SELF"
	}
	if model, err := uuid.FromBytes(attested.AuthData.AttData.AAGUID); err == nil {
		created.AAGUID = model.String()
	}
	return created, nil
}

// ClaimedCredential returns the credential ID and user handle from an assertion response. Neither
// value has been verified yet.
func (r Response) ClaimedCredential() (credentialID, userHandle string) {
	if len(r.Parts) > 3 {
		userHandle = strings.Join(r.Parts[3:], "::")
	}
	if len(r.Parts) > 2 {
		credentialID = r.Parts[2]
	}
	return credentialID, userHandle
}

// Authenticate verifies a WebAuthn assertion against the device's public key and the base64
// challenge. It returns the authenticator's signature counter.
func (p RelyingParty) Authenticate(resp Response, challenge string, device factor.Device) (signCount uint32, err error) {
	credentialID, _ := resp.ClaimedCredential()
	if credentialID == "" || credentialID != device.CredentialID {
		return 0, errCeremony
	}
	id, err := base64.RawURLEncoding.DecodeString(credentialID)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	response := protocol.CredentialAssertionResponse{PublicKeyCredential: publicKeyCredential(credentialID, id)}
	response.AssertionResponse.ClientDataJSON = []byte(resp.ClientData)
	if response.AssertionResponse.AuthenticatorData, err = parseByteList(resp.Parts[0]); err != nil {
		return 0, err
	}
	if response.AssertionResponse.Signature, err = parseByteList(resp.Parts[1]); err != nil {
		return 0, err
	}
	parsed, err := response.Parse()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	key, err := jwkToCOSE(device.Key)
	if err != nil {
		return 0, err
	}
	err = parsed.Verify(toBase64URL(challenge), p.idForOrigin(parsed.Response.CollectedClientData.Origin), "", p.Origins, nil, nil,
		protocol.TopOriginExplicitVerificationMode, false, p.RequireUserVerification, true, key, protocol.SignaturePolicy{})
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errCeremony, err)
	}
	return parsed.Response.AuthenticatorData.Counter, nil
}

// UserVerified reports whether an assertion says that the authenticator verified its user, for example
// by a PIN or a fingerprint. The flag can be trusted once Authenticate has accepted the assertion.
func (r Response) UserVerified() bool {
	const flagsAt = 32 // the flags byte follows the SHA-256 hash of the relying party ID
	data, err := parseByteList(r.Parts[0])
	return err == nil && len(data) > flagsAt && protocol.AuthenticatorFlags(data[flagsAt]).HasUserVerified()
}

func publicKeyCredential(credentialID string, rawID []byte) protocol.PublicKeyCredential {
	return protocol.PublicKeyCredential{
		Credential: protocol.Credential{ID: credentialID, Type: string(protocol.PublicKeyCredentialType)}, RawID: rawID,
	}
}

// toBase64URL converts a base64 challenge to unpadded base64url, the form that browsers put in the
// client data.
func toBase64URL(challenge string) string {
	return strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(challenge)
}

// idForOrigin returns the configured relying party ID, or by default the host name of the origin.
func (p RelyingParty) idForOrigin(origin string) string {
	if p.ID != "" {
		return p.ID
	}
	originURL, err := url.Parse(origin)
	if err != nil {
		return ""
	}
	return originURL.Hostname()
}
