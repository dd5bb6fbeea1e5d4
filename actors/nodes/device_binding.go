package nodes

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// appKey is what both nodes for keys of applications are told.
type appKey struct {
	applications                 []string
	title, subtitle, description map[string]string
	timeout                      int
	skew                         time.Duration
	errors                       []string // outcomes that an application may name
}

func appKeyOf(c *node.Config, faults ...string) appKey {
	return appKey{
		applications: c.StringList("applicationIds", "Application Ids"),
		title:        c.StringMap("title", "Title"),
		subtitle:     c.StringMap("subtitle", "Subtitle"),
		description:  c.StringMap("description", "Description"),
		timeout:      c.Int("timeout", "Timeout", node.Default(60)),
		skew:         time.Duration(min(max(c.Int("skewAllowance", "Skew Allowance", node.Default(60)), 0), 3600)) * time.Second,
		errors:       c.StringList("clientErrorOutcomes", "Client Error Outcomes", node.Default(faults)),
	}
}

// describeAppKeyAttributes describes the attributes that appKeyOf reads.
func describeAppKeyAttributes() map[string]string {
	return map[string]string{
		"applicationIds":      "The Android package names and iOS bundle IDs of the apps that may sign. If empty, every signature is rejected.",
		"title":               "The title of the app's authentication prompt, by locale.",
		"subtitle":            "The subtitle of the app's authentication prompt, by locale.",
		"description":         "The description in the app's authentication prompt, by locale.",
		"timeout":             "How long the app waits for the user, in seconds.",
		"skewAllowance":       "The tolerated difference between the device's clock and the server's, in seconds, capped at 3600.",
		"clientErrorOutcomes": "The errors reported by the app that become outcomes of the same name. Any other error gives the outcome `failure`.",
	}
}

func (k appKey) prompt(c *node.Context) callback.Prompt {
	return callback.Prompt{
		Title: c.Localize(k.title, "Confirm that it is you"), Subtitle: c.Localize(k.subtitle, "This device is to be known"),
		Description: c.Localize(k.description, "Unlock your key to go on"), Timeout: k.timeout,
	}
}

// signs reports whether an application that may do so has signed a challenge lately.
func (k appKey) signs(c *node.Context, t signedToken, challenge string) bool {
	return challenge != "" && t.said.Challenge == challenge && t.isCurrent(c.Now, k.skew) && slices.Contains(k.applications, t.said.Issuer)
}

// fault is the way for what an application could not do.
func (k appKey) fault(c *node.Context, text string) node.Action {
	c.Reason = fmt.Sprintf("the app reported the error %.100q", text)
	if slices.Contains(k.errors, text) {
		return node.Goto(text)
	}
	return node.Goto(failed)
}

// keyBound is where a device waits for Device Binding Storage.
const keyBound = "DeviceBinding.DEVICE"

// deviceBinding keeps the key that an application makes for a user.
type deviceBinding struct {
	appKey

	unlocks   string
	most      int
	postponed bool
}

func deviceBindingType() node.Type {
	return node.Type{
		Name:     "DeviceBindingNode",
		Title:    "Device Binding",
		Help:     describeDeviceBinding(),
		Refusals: node.Refusals{failed: {Text: "the app's key was rejected"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, challengeKey(c.ID))
			n := deviceBinding{
				unlocks: c.String("authenticationType", "Authentication Type", node.Default("BIOMETRIC_ALLOW_FALLBACK"),
					node.OneOf("BIOMETRIC_ONLY", "BIOMETRIC_ALLOW_FALLBACK", "APPLICATION_PIN", "NONE")),
				most:      c.Int("maxSavedDevices", "Maximum Saved Devices"),
				postponed: c.Bool("postponeDeviceProfileStorage", "Store device data in transient state"),
				appKey:    appKeyOf(c, "Unsupported", "Abort", "Timeout"),
			}
			attests := c.Bool("attestation", "Android Key Attestation")
			c.Outcomes(passed, failed)
			if n.most > 0 {
				c.Outcomes(exceeded)
			}
			c.Outcomes(outcomesOf(n.errors)...)
			if attests {
				return nil, errors.New("attestation: key attestation is not supported: set it to false")
			}
			return n, nil
		},
	}
}

func describeDeviceBinding() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Binds a mobile device to the user's account. " +
			"The app creates a key pair and signs a challenge, and Sojourn stores the public key for the Device Signing Verifier node. " + deviceStorageHelp,
		Attributes: node.MergeMaps(describeAppKeyAttributes(), map[string]string{
			"authenticationType":           "How the user unlocks the private key on the device.",
			"maxSavedDevices":              "The maximum number of bound devices per user. 0 means no limit.",
			"postponeDeviceProfileStorage": "Leaves the device in transient state, for a later Device Binding Storage node to store.",
			"attestation":                  "Must be false. Android key attestation is not supported.",
		}),
		Outcomes: map[string]string{
			"success":           "The signature is valid, and the device was stored or left for Device Binding Storage.",
			"failure":           "The signature is invalid, or the device could not be stored.",
			"exceedDeviceLimit": "The user already has `maxSavedDevices` devices. Requires a limit above 0.",
			"Unsupported":       "The app reports that the device does not support the operation.",
			"Abort":             "The app reports that the user cancelled.",
			"Timeout":           "The app reports that the user did not respond in time.",
		},
		Example: []string{"applicationIds: [com.example.app]"},
	}
}

func (n deviceBinding) Process(c *node.Context) (node.Action, error) {
	var said [4]string
	for i := range said {
		if len(c.Answers) == 0 {
			break
		}
		var err error
		if said[i], err = c.Answer(0).Text(i); err != nil {
			return nil, err
		}
	}
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: len(c.Answers) == 0})
	signed, name, id, fault := said[0], said[1], said[2], said[3]
	switch {
	case !found.OK:
		return nil, errNobody
	case signed != "" && id != "":
		return n.bind(c, found, signed, name, id)
	case n.full(found.Identity):
		return node.Goto(exceeded), nil
	case fault != "":
		return n.fault(c, fault), nil
	}
	challenge, err := newChallenge(c, 32, base64.StdEncoding)
	if err != nil {
		return nil, err
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewDeviceBinding(found.UniversalID, found.Identity.Name, n.unlocks, challenge, n.prompt(c)),
	}}, nil
}

func (n deviceBinding) full(who identity.Identity) bool {
	return n.most > 0 && len(factor.Devices(who, factor.Bound)) >= n.most
}

func (n deviceBinding) bind(c *node.Context, found node.UserResult, signed, name, id string) (node.Action, error) {
	token, challenge, read := signedAnswer(c, signed)
	if !read || !n.signs(c, token, challenge) {
		return node.Goto(failed), nil
	}
	key := token.signed.Signatures[0].Header.JSONWebKey
	if key == nil || key.KeyID == "" || !token.isBy(*key) {
		return node.Goto(failed), nil
	}
	device, err := newDevice(c, "New Device")
	if err != nil {
		return nil, err
	}
	if at := boundAt(factor.Devices(found.Identity, factor.Bound), key.KeyID); at != "" { // as when the step is run again
		device.UUID = at
	} else if n.full(found.Identity) {
		return node.Goto(exceeded), nil
	}
	if name != "" {
		device.Name = factor.NormalizeName(name)
	}
	device = device.WithExtraField("deviceId", id)
	raw, err := key.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(raw, &device.Key)
	}
	if err != nil {
		return nil, err
	}
	if n.postponed {
		c.State.PutTransient(keyBound, literal(device))
		return node.Goto(passed), nil
	}
	outcome, err := storeDevice(c, found, device, factor.Bound, n.most)
	return node.Goto(outcome), err
}

// boundAt is the id of the device with a key, empty for none.
func boundAt(all []factor.Device, key string) string {
	for _, d := range all {
		if d.Key != nil && d.Key.ID == key && key != "" {
			return d.UUID
		}
	}
	return ""
}
