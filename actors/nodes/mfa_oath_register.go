package nodes

import (
	"cmp"
	"encoding/base32"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"rsc.io/qr"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/factor"
)

// registrationURIField is the ID of the hidden-value callback in which clients receive the
// authenticator app's registration URI, including its secret.
const registrationURIField = "mfaDeviceRegistration"

// Limits on the length of a TOTP or HOTP secret, in hexadecimal digits. RFC 4226 requires at least
// 128 bits.
const (
	minSecretHexDigits = 32
	maxSecretHexDigits = 256
)

// appRegistrationConfig holds the settings that the OATH Registration and Push Registration nodes
// share, mainly how the account appears in the authenticator app.
type appRegistrationConfig struct {
	issuer, accountNameAttribute, color, imageURL string
	message                                       map[string]string
	generateRecoveryCodes                         bool
}

// readAppRegistrationConfig reads the attributes that the OATH Registration and Push Registration
// nodes share.
func readAppRegistrationConfig(c *node.Config) appRegistrationConfig {
	return appRegistrationConfig{
		issuer:                c.String("issuer", "Issuer", node.Default("ForgeRock"), node.Required),
		color:                 strings.TrimPrefix(c.String("bgColor", "Background Color", node.Default("032b75")), "#"),
		imageURL:              c.String("imgUrl", "Logo Image URL"),
		generateRecoveryCodes: c.Bool("generateRecoveryCodes", "Generate Recovery Codes", node.Default(true)),
		message:               c.StringMap("scanQRCodeMessage", "QR code message"),
		accountNameAttribute: map[string]string{
			"COMMON_NAME": "cn", "EMAIL_ADDRESS": "mail", "EMPLOYEE_NUMBER": "employeeNumber", "GIVEN_NAME": "givenName", "LAST_NAME": "sn",
		}[c.String("accountName", "Account Name", node.Default("USERNAME"),
			node.OneOf("USERNAME", "COMMON_NAME", "EMAIL_ADDRESS", "EMPLOYEE_NUMBER", "GIVEN_NAME", "LAST_NAME"))],
	}
}

// describeAppRegistrationAttributes returns the help text for each attribute that
// readAppRegistrationConfig reads.
func describeAppRegistrationAttributes() map[string]string {
	return map[string]string{
		"issuer":                "The service name that the authenticator app shows. The realm's `pages.name` replaces the server's host name.",
		"bgColor":               "The background color of the account in the app, as a hex RGB value. Not all apps use it.",
		"imgUrl":                "The URL of a logo for the account in the app. Not all apps use it.",
		"generateRecoveryCodes": recoveryCodesHelp,
		"scanQRCodeMessage":     "The message shown with the QR code, by locale.",
		"accountName":           "The profile attribute that the app shows as the account name. If the attribute is empty, the username is shown.",
	}
}

// promptWithQRCode returns a prompt that shows uri as a QR code for an authenticator app to scan.
// The parameter next becomes the prompt's last callback: a button or polling wait that continues
// the login.
func (cfg appRegistrationConfig) promptWithQRCode(c *node.Context, uri string, next callback.Callback) (node.Action, error) {
	script, err := qrCodeScript(uri)
	if err != nil {
		return nil, err
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Information, c.Localize(cfg.message, "Scan this code with your authenticator app")),
		callback.NewTextOutput(callback.Script, script),
		callback.NewHiddenValue(registrationURIField, uri),
		next,
	}}, nil
}

// oathRegistration is the node that enrolls an authenticator app (TOTP or HOTP) by showing a new
// secret as a QR code. It stores the device in the user's account, or leaves that to a later node.
type oathRegistration struct {
	appRegistrationConfig

	digits           string
	secretLength     int // length of the TOTP or HOTP secret, in hexadecimal digits
	useHOTP          bool
	periodSeconds    int
	hash             factor.Hash
	checksum         bool
	truncationOffset int
	postponeStorage  bool
}

// oathRegistrationType returns the OATH Registration node type, which enrolls an authenticator app
// (TOTP or HOTP) by showing a QR code.
func oathRegistrationType() node.Type {
	return node.Type{
		Name:  "OathRegistrationNode",
		Title: "OATH Registration",
		Help:  describeOATHRegistration(),
		New: func(c *node.Config) (node.Node, error) {
			n := readOATHRegistration(c, readAppRegistrationConfig(c))
			n.postponeStorage = c.Bool("postponeDeviceProfileStorage", "Store device data in shared state")
			c.Inputs(node.KeyUsername, node.KeyPendingOATHDevice)
			c.Outcomes(mfaSuccess, mfaFailure)
			if n.postponeStorage {
				c.Always(fact.MayIdentify, fact.ShowsAppSecret)
			} else {
				declareEnrollment(c, mfaSuccess, fact.TOTP|fact.RecoveryCode)
			}
			return n, nil
		},
	}
}

// readOATHRegistration reads the attributes that define the secret and its codes.
func readOATHRegistration(c *node.Config, app appRegistrationConfig) oathRegistration {
	n := oathRegistration{
		appRegistrationConfig: app,
		secretLength:          min(max(c.Int("minSharedSecretLength", "Minimum Secret Key Length", node.Default(minSecretHexDigits)), minSecretHexDigits), maxSecretHexDigits),
		useHOTP:               c.String("algorithm", "OATH Algorithm", node.Default("TOTP"), node.OneOf("TOTP", "HOTP")) == "HOTP",
		periodSeconds:         c.Int("totpTimeInterval", "TOTP Time Step Interval", node.Default(30), node.AtLeast(1)),
		hash:                  readTOTPHash(c),
	}
	n.digits = "6"
	if c.String("passwordLength", "One Time Password Length", node.Default("SIX_DIGITS"), node.OneOf("SIX_DIGITS", "EIGHT_DIGITS")) == "EIGHT_DIGITS" {
		n.digits = "8"
	}
	n.checksum = c.Bool("addChecksum", "HOTP Checksum Digit")
	n.truncationOffset = c.Int("truncationOffset", "HOTP Truncation Offset", node.Default(-1))
	return n
}

func describeOATHRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Enrolls an authenticator app (TOTP or HOTP) by showing a QR code. " +
			"The node does not check that the user has scanned it. " +
			"To save the app only after a valid code, set `postponeDeviceProfileStorage` and add two nodes: OATH Token Verifier, then OATH Device Storage Node.",
		Attributes: node.MergeMaps(describeAppRegistrationAttributes(), map[string]string{
			"minSharedSecretLength":        "The length of the shared secret, in hexadecimal digits. Values outside 32 to 256 are adjusted to that range.",
			"algorithm":                    oathAlgorithmHelp,
			"totpTimeInterval":             totpIntervalHelp,
			"totpHashAlgorithm":            totpHashHelp,
			"passwordLength":               "The number of digits in a code.",
			"addChecksum":                  "Expects a checksum digit at the end of each HOTP code.",
			"truncationOffset":             "The fixed truncation offset for HOTP codes, from 1 to 15. Any other value selects the standard dynamic truncation.",
			"postponeDeviceProfileStorage": "Leaves the authenticator app in transient state, for a later OATH Device Storage Node to store.",
		}),
		Outcomes: map[string]string{
			"successOutcome": "The authenticator app was stored or left for OATH Device Storage Node.",
			"failureOutcome": "The authenticator app could not be stored.",
		},
		Example: []string{"issuer: Example", "postponeDeviceProfileStorage: true"},
	}
}

// Process shows a new TOTP or HOTP secret as a QR code. When the user continues, it stores the
// authenticator app in the account, or leaves it for a later node if n.postponeStorage is set. The
// outcome reports success or failure.
func (n oathRegistration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return n.startRegistration(c)
	}
	if _, err := c.Answer(len(c.Asked) - 1).Int(0); err != nil {
		return nil, err
	}
	device, ok := pendingOATHDevice(c)
	switch {
	case !ok:
		return node.Goto(mfaFailure), nil
	case n.postponeStorage:
		c.State.PutTransient(node.KeyPendingOATHDevice, c.State.GetString(node.KeyPendingOATHDevice))
		c.State.PutTransient(keyOATHRecoveryEnabled, n.generateRecoveryCodes)
		return node.Goto(mfaSuccess), nil
	}
	return storeOATHDevice(c, device, n.generateRecoveryCodes)
}

// startRegistration generates a TOTP or HOTP secret, saves the pending device in transient state,
// and shows the secret as a QR code.
func (n oathRegistration) startRegistration(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNoUser
	}
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	if !found.OK && !n.postponeStorage {
		return nil, errNoUser
	}
	secret, err := n.secretFor(c, found.Identity)
	if err != nil {
		return nil, err
	}
	if err := n.createPendingDevice(c, secret); err != nil {
		return nil, err
	}
	n.issuer = siteName(c, n.issuer)
	uri := n.otpauthURI(secret, cmp.Or(firstAttributeValue(found.Identity, n.accountNameAttribute), found.Identity.Name, c.User()))
	next := callback.NewConfirmation(callback.Information, []string{"Next"}, 0, 0)
	if n.postponeStorage && isFollowedByVerifier(c) {
		next.Output = append(next.Output, callback.Entry{Name: callback.OutputCodeFollows, Value: true})
	}
	return n.promptWithQRCode(c, uri, next)
}

// isFollowedByVerifier reports whether the current node's success outcome leads directly to an OATH
// Token Verifier node.
func isFollowedByVerifier(c *node.Context) bool {
	if c.Tree == nil {
		return false
	}
	next := c.Tree.Nodes[c.Tree.Nodes[c.ID].Connections[mfaSuccess]]
	return strings.TrimPrefix(next.Type, "product-") == "OathTokenVerifierNode"
}

// createPendingDevice saves an authenticator app with the secret in transient state.
func (n oathRegistration) createPendingDevice(c *node.Context, secret []byte) error {
	device, err := newDevice(c, "Authenticator app")
	if err != nil {
		return err
	}
	device.Secret = factor.Secret(hex.EncodeToString(secret))
	device.Checksum = n.checksum
	device.Offset = n.truncationOffset
	return putPendingOATHDevice(c, device)
}

// otpauthURI returns the otpauth:// URI that enrolls secret in an authenticator app, in the format
// that Google's and PingAM's apps read.
func (n oathRegistration) otpauthURI(secret []byte, accountName string) string {
	issuer := strings.ReplaceAll(n.issuer, ":", "") // a colon separates the issuer from the account name, and some apps reject a second one
	kind, params := n.codeParameters(secret, issuer)
	return buildRegistrationURI("otpauth://"+kind, issuer, accountName, append(params, [2]string{"b", n.color}, [2]string{"image", n.imageURL}))
}

// codeParameters returns "totp" or "hotp", and the URI parameters from which an app computes codes.
// issuer may be empty.
func (n oathRegistration) codeParameters(secret []byte, issuer string) (kind string, params [][2]string) {
	kind, params = "totp", [][2]string{
		{"secret", base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(secret)}, {"issuer", issuer}, {"digits", n.digits},
	}
	if n.useHOTP {
		kind, params = "hotp", append(params, [2]string{"counter", "0"})
	} else {
		params = append(params, [2]string{"period", strconv.Itoa(n.periodSeconds)})
		if n.hash != factor.SHA1 {
			params = append(params, [2]string{"algorithm", strings.TrimPrefix(string(n.hash), "HMAC_")})
		}
	}
	return kind, params
}

// buildRegistrationURI returns "prefix/issuer:accountName?params", the URI that registers an
// account in an authenticator app. Parameters with an empty value are omitted.
func buildRegistrationURI(prefix, issuer, accountName string, params [][2]string) string {
	var b strings.Builder
	b.WriteString(prefix + "/" + percentEncode(issuer) + ":" + percentEncode(accountName))
	separator := "?"
	for _, param := range params {
		if param[1] != "" {
			b.WriteString(separator + param[0] + "=" + percentEncode(param[1]))
			separator = "&"
		}
	}
	return b.String()
}

// percentEncode escapes s for a URL path segment or query. It encodes spaces as "%20", because
// authenticator apps read "+" literally.
func percentEncode(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// qrCodeScript returns JavaScript that draws content as a QR code on the login page. The script
// embeds the code as a bitmap with one bit per square.
func qrCodeScript(content string) (string, error) {
	code, err := qr.Encode(content, qr.L)
	if err != nil {
		return "", fmt.Errorf("create a QR code: %w", err)
	}
	bits := make([]byte, (code.Size*code.Size+7)/8)
	for i := range code.Size * code.Size {
		if code.Black(i%code.Size, i/code.Size) {
			bits[i/8] |= 1 << (i % 8)
		}
	}
	return `(function () {
var bits = atob("` + base64.StdEncoding.EncodeToString(bits) + `"), size = ` + strconv.Itoa(code.Size) + `, squares = "";
for (var at = 0; at < size * size; at++) {
  if (bits.charCodeAt(at >> 3) >> (at & 7) & 1) { squares += "M" + (at % size + 4) + " " + (Math.floor(at / size) + 4) + "h1v1h-1z"; }
}
var drawn = document.createElement("div");
drawn.innerHTML = '<svg width="240" height="240" viewBox="0 0 ' + (size + 8) + " " + (size + 8) +
  '" shape-rendering="crispEdges"><path fill="#fff" d="M0 0h999v999H0z"/><path d="' + squares + '"/></svg>';
var place = document.querySelector("fieldset");
place.insertBefore(drawn, place.firstChild);
})();
`, nil
}
