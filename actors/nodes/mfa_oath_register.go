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
	"sojourn/internal/users/factor"
)

// appField is the hidden value by which clients know the secret that an app is to have.
const appField = "mfaDeviceRegistration"

// The length of a secret, in hexadecimal digits: RFC 4226 demands 128 bits.
const (
	minSecret = 32
	maxSecret = 256
)

// appLook is what the nodes that register an app are told alike.
type appLook struct {
	issuer, attribute, color, image string
	message                         map[string]string
	codes                           bool
}

func appLookOf(c *node.Config) appLook {
	return appLook{
		issuer:  c.String("issuer", "Issuer", node.Default("ForgeRock"), node.Required),
		color:   strings.TrimPrefix(c.String("bgColor", "Background Color", node.Default("032b75")), "#"),
		image:   c.String("imgUrl", "Logo Image URL"),
		codes:   c.Bool("generateRecoveryCodes", "Generate Recovery Codes", node.Default(true)),
		message: c.StringMap("scanQRCodeMessage", "QR code message"),
		attribute: map[string]string{
			"COMMON_NAME": "cn", "EMAIL_ADDRESS": "mail", "EMPLOYEE_NUMBER": "employeeNumber", "GIVEN_NAME": "givenName", "LAST_NAME": "sn",
		}[c.String("accountName", "Account Name", node.Default("USERNAME"),
			node.OneOf("USERNAME", "COMMON_NAME", "EMAIL_ADDRESS", "EMPLOYEE_NUMBER", "GIVEN_NAME", "LAST_NAME"))],
	}
}

// describeAppLookAttributes describes the attributes that appLookOf reads.
func describeAppLookAttributes() map[string]string {
	return map[string]string{
		"issuer":                "The service name that the authenticator app shows.",
		"bgColor":               "The background color of the account in the app, as a hex RGB value. Not all apps use it.",
		"imgUrl":                "The URL of a logo for the account in the app. Not all apps use it.",
		"generateRecoveryCodes": recoveryCodesHelp,
		"scanQRCodeMessage":     "The message shown with the QR code, by locale.",
		"accountName":           "The profile attribute that the app shows as the account name. If the attribute is empty, the username is shown.",
	}
}

// show shows an address as a code to scan, and then the way on.
func (l appLook) show(c *node.Context, address string, then callback.Callback) (node.Action, error) {
	script, err := drawingScript(address)
	if err != nil {
		return nil, err
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Information, c.Localize(l.message, "Scan this code with your authenticator app")),
		callback.NewTextOutput(callback.Script, script),
		callback.NewHiddenValue(appField, address),
		then,
	}}, nil
}

// appRegistration shows a secret to an authenticator app, and keeps it with the user, or leaves
// that to a later node.
type appRegistration struct {
	appLook

	digits    string
	secret    int // hexadecimal digits
	counted   bool
	period    int
	hash      factor.Hash
	checksum  bool
	offset    int
	postponed bool
}

func appRegistrationType() node.Type {
	return node.Type{
		Name:  "OathRegistrationNode",
		Title: "OATH Registration",
		Help:  describeAppRegistration(),
		New: func(c *node.Config) (node.Node, error) {
			n := appRegistration{
				appLook: appLookOf(c),
				secret:  min(max(c.Int("minSharedSecretLength", "Minimum Secret Key Length", node.Default(minSecret)), minSecret), maxSecret),
				counted: c.String("algorithm", "OATH Algorithm", node.Default("TOTP"), node.OneOf("TOTP", "HOTP")) == "HOTP",
				period:  c.Int("totpTimeInterval", "TOTP Time Step Interval", node.Default(30), node.AtLeast(1)),
				hash:    hashOf(c),
			}
			n.digits = "6"
			if c.String("passwordLength", "One Time Password Length", node.Default("SIX_DIGITS"), node.OneOf("SIX_DIGITS", "EIGHT_DIGITS")) == "EIGHT_DIGITS" {
				n.digits = "8"
			}
			n.checksum = c.Bool("addChecksum", "HOTP Checksum Digit")
			n.offset = c.Int("truncationOffset", "HOTP Truncation Offset", node.Default(-1))
			n.postponed = c.Bool("postponeDeviceProfileStorage", "Store device data in shared state")
			c.Inputs(node.KeyUsername, keyApp)
			c.Outcomes(succeeded, unsuccessful)
			return n, nil
		},
	}
}

func describeAppRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Enrolls an authenticator app (TOTP or HOTP) by showing a QR code. " +
			"OATH Registration does not check that the user has scanned the QR code. " +
			"To save the app only after a valid code, set `postponeDeviceProfileStorage` and add two nodes: OATH Token Verifier, then OATH Device Storage Node. " + deviceStorageHelp,
		Attributes: node.MergeMaps(describeAppLookAttributes(), map[string]string{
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

func (n appRegistration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return n.offer(c)
	}
	if _, err := c.Answer(len(c.Asked) - 1).Int(0); err != nil {
		return nil, err
	}
	app, ok := appOf(c)
	switch {
	case !ok:
		return node.Goto(unsuccessful), nil
	case n.postponed:
		c.State.PutTransient(keyApp, c.State.GetString(keyApp))
		c.State.PutTransient(keyAppCodes, n.codes)
		return node.Goto(succeeded), nil
	}
	return storeApp(c, app, n.codes)
}

// offer makes a secret and shows it.
func (n appRegistration) offer(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNobody
	}
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	if !found.OK && !n.postponed {
		return nil, errNobody
	}
	drawn, err := draw(c, (n.secret+1)/2, "a secret")
	if err != nil {
		return nil, err
	}
	app, err := newDevice(c, "Authenticator app")
	if err != nil {
		return nil, err
	}
	app.Secret, app.Checksum, app.Offset = factor.Secret(hex.EncodeToString(drawn)), n.checksum, n.offset
	if err := putApp(c, app); err != nil {
		return nil, err
	}
	address := n.address(drawn, cmp.Or(firstOf(found.Identity, n.attribute), found.Identity.Name, c.User()))
	return n.show(c, address, callback.NewConfirmation(callback.Information, []string{"Next"}, 0, 0))
}

// address is what an app is told, as Google's and AM's apps read it.
func (n appRegistration) address(secret []byte, account string) string {
	kind, about := "totp", [][2]string{
		{"secret", base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(secret)}, {"issuer", n.issuer}, {"digits", n.digits},
	}
	if n.counted {
		kind, about = "hotp", append(about, [2]string{"counter", "0"})
	} else {
		about = append(about, [2]string{"period", strconv.Itoa(n.period)})
		if n.hash != factor.SHA1 {
			about = append(about, [2]string{"algorithm", strings.TrimPrefix(string(n.hash), "HMAC_")})
		}
	}
	return appAddress("otpauth://"+kind, n.issuer, account, append(about, [2]string{"b", n.color}, [2]string{"image", n.image}))
}

// appAddress is an address that tells an app of an account, with those parameters that have a value.
func appAddress(begins, issuer, account string, about [][2]string) string {
	var b strings.Builder
	b.WriteString(begins + "/" + escaped(issuer) + ":" + escaped(account))
	mark := "?"
	for _, one := range about {
		if one[1] != "" {
			b.WriteString(mark + one[0] + "=" + escaped(one[1]))
			mark = "&"
		}
	}
	return b.String()
}

// escaped is a text without what ends a part of an address. Apps take a "+" for what it is.
func escaped(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// drawingScript draws a QR code, for clients that run scripts: one bit for each square.
func drawingScript(text string) (string, error) {
	code, err := qr.Encode(text, qr.L)
	if err != nil {
		return "", fmt.Errorf("create a QR code: %w", err)
	}
	bits := make([]byte, (code.Size*code.Size+7)/8)
	for at := range code.Size * code.Size {
		if code.Black(at%code.Size, at/code.Size) {
			bits[at/8] |= 1 << (at % 8)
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
