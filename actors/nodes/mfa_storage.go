package nodes

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// keyPasskey is the key of a passkey that is not stored yet, as JSON.
const keyPasskey = "webauthnDeviceData"

// passkeyStorage stores the passkey that a registration has left to it, such as once its user
// has an account.
type passkeyStorage struct {
	codes bool
	most  int
}

func passkeyStorageType() node.Type {
	return node.Type{
		Name:  "WebAuthnDeviceStorageNode",
		Title: "WebAuthn Device Storage Node",
		Help:  describePasskeyStorage(),
		New: func(c *node.Config) (node.Node, error) {
			n := passkeyStorage{
				codes: c.Bool("generateRecoveryCodes", "Generate recovery codes", node.Default(true)),
				most:  c.Int("maxSavedDevices", "Maximum saved devices"),
			}
			c.Inputs(node.KeyUsername, keyPasskey)
			c.Outcomes(passed, failed)
			if n.most > 0 {
				c.Outcomes(exceeded)
			}
			return n, nil
		},
	}
}

func describePasskeyStorage() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Saves a newly registered passkey in the user's profile. " +
			"Use this node after a WebAuthn Registration Node that has `postponeDeviceProfileStorage` set. " + deviceStorageHelp,
		Attributes: map[string]string{
			"generateRecoveryCodes": recoveryCodesHelp,
			"maxSavedDevices":       "The maximum number of passkeys per user. 0 means no limit.",
		},
		Outcomes: map[string]string{
			"success":           "The passkey was stored.",
			"failure":           "There is no new passkey, or it could not be stored.",
			"exceedDeviceLimit": "The user already has `maxSavedDevices` passkeys. Requires a limit above 0.",
		},
	}
}

func (n passkeyStorage) Process(c *node.Context) (node.Action, error) {
	var device factor.Device
	if json.Unmarshal([]byte(c.State.GetString(keyPasskey)), &device) != nil || device.CredentialID == "" {
		return node.Goto(failed), nil
	}
	c.State.Remove(keyPasskey)
	outcome, err := storeNew(c, device, factor.WebAuthn, n.codes, n.most)
	return node.Goto(outcome), err
}

// storeApp keeps a new app with the user, who then does not go without one any more.
func storeApp(c *node.Context, app factor.Device, codes bool) (node.Action, error) {
	c.State.Remove(keyApp)
	c.State.Remove(keyAppCodes)
	outcome, err := storeNew(c, app, factor.OATH, codes, 0)
	if outcome == passed {
		return node.Goto(succeeded), err
	}
	return node.Goto(unsuccessful), err
}

// appStorageType is a node that stores the device that an earlier one has left to it, such as
// once a code of it was right.
func appStorageType() node.Type {
	return node.Type{
		Name:  "OathDeviceStorageNode",
		Title: "OATH Device Storage Node",
		Help:  describeAppStorage(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, keyApp, keyAppCodes)
			c.Outcomes(succeeded, unsuccessful)
			return appStorage{}, nil
		},
	}
}

func describeAppStorage() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Saves a newly enrolled authenticator app in the user's profile. " +
			"Use this node after an OATH Registration node that has `postponeDeviceProfileStorage` set. " + deviceStorageHelp,
		Outcomes: map[string]string{
			"successOutcome": "The authenticator app was stored.",
			"failureOutcome": "There is no new authenticator app, or it could not be stored.",
		},
	}
}

type appStorage struct{}

func (appStorage) Process(c *node.Context) (node.Action, error) {
	app, ok := appOf(c)
	if !ok {
		return node.Goto(unsuccessful), nil
	}
	codes, _ := c.State.Get(keyAppCodes).(bool)
	return storeApp(c, app, codes)
}

// deviceBindingStorageType stores what a Device Binding has postponed.
func deviceBindingStorageType() node.Type {
	return node.Type{
		Name:  "DeviceBindingStorageNode",
		Title: "Device Binding Storage",
		Help:  describeDeviceBindingStorage(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, keyBound)
			c.Outcomes(node.True, node.False)
			return deviceBindingStorage{}, nil
		},
	}
}

func describeDeviceBindingStorage() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Saves a newly bound device in the user's profile. " +
			"Use this node after a Device Binding node that has `postponeDeviceProfileStorage` set. " +
			"The outcome is `true` if the device was stored. " + deviceStorageHelp,
	}
}

type deviceBindingStorage struct{}

func (deviceBindingStorage) Process(c *node.Context) (node.Action, error) {
	var device factor.Device
	if json.Unmarshal([]byte(c.State.GetString(keyBound)), &device) != nil || device.UUID == "" {
		return node.Goto(node.False), nil
	}
	outcome, err := storeDevice(c, node.Do(c, node.Lookup{User: c.User()}), device, factor.Bound, 0)
	return node.BoolOutcome(outcome == passed), err
}

// devicesOf are somebody's devices of a kind. Those from an AM that encrypts them end the journey: who has one must not get
// another by a password alone.
func devicesOf(who identity.Identity, kind factor.Kind) ([]factor.Device, error) {
	all := factor.Devices(who, kind)
	if len(all) == 0 && len(who.Values(string(kind))) > 0 {
		return nil, fmt.Errorf("the user's %s cannot be read: check the LDAP directory's access rules, import them unencrypted, or remove them", kind)
	}
	return all, nil
}

// noteUse notes that a device has let somebody in. A store need not take the date, and nothing is tried again where somebody
// has changed the user meanwhile: they may have removed the device.
func noteUse(c *node.Context, who identity.Identity, kind factor.Kind, used factor.Device) error {
	for _, device := range factor.Devices(who, kind) {
		if device.UUID != used.UUID {
			continue
		}
		device.LastAccess = c.Now.UnixMilli()
		change, err := device.StoreChange(who, kind, c.Now)
		if err != nil {
			return err
		}
		node.Do(c, node.Update{User: who.Name, Change: change, Optional: true})
	}
	return nil
}

// newDevice is one of this moment.
func newDevice(c *node.Context, name string) (factor.Device, error) {
	id, err := uuid.NewRandomFromReader(c.Rand)
	if err != nil {
		return factor.Device{}, fmt.Errorf("generate a device ID: %w", err)
	}
	return factor.Device{UUID: id.String(), Name: name, Created: c.Now.UnixMilli(), LastAccess: c.Now.UnixMilli()}, nil
}

// storeNew is storeDevice for the journey's user, with new recovery codes if the device is to have some.
func storeNew(c *node.Context, device factor.Device, kind factor.Kind, codes bool, most int) (tree.Outcome, error) {
	if codes {
		if err := drawCodes(c, &device); err != nil {
			return failed, err
		}
	}
	return storeDevice(c, node.Do(c, node.Lookup{User: c.User()}), device, kind, most)
}

// drawCodes gives a device new recovery codes, and leaves them to a node that shows them.
func drawCodes(c *node.Context, device *factor.Device) error {
	codes, err := device.NewRecoveryCodes(c.Rand)
	c.State.PutTransient(keyRecovery, listOf(codes))
	c.State.PutTransient(keyRecoveryFor, device.Name)
	return err
}

// storeDevice keeps a device with its user, if there are fewer than most others of its kind; zero is
// no limit. Where somebody else has changed the user meanwhile it judges again. The recovery codes of a
// device that is not kept are shown to nobody.
func storeDevice(c *node.Context, found node.UserResult, device factor.Device, kind factor.Kind, most int) (tree.Outcome, error) {
	outcome := failed
	for found.OK {
		others := factor.Devices(found.Identity, kind)
		if slices.ContainsFunc(others, device.SameVersion) {
			c.Verified(found.Identity.Name, enrollmentMethod(kind))
			return passed, nil
		}
		others = slices.DeleteFunc(others, device.Replaces)
		if most > 0 && len(others) >= most {
			outcome = exceeded
			break
		}
		change, err := device.StoreChange(found.Identity, kind, c.Now)
		if err != nil {
			return failed, err
		}
		if kind == factor.OATH || kind == factor.Push {
			change.Attributes[kind.ChoiceAttribute()] = []string{factor.Chosen}
		}
		found = node.Do(c, node.Update{User: found.Identity.Name, Change: change})
	}
	if kind.HasRecoveryCodes() {
		c.State.Remove(keyRecovery)
		c.State.Remove(keyRecoveryFor)
	}
	return outcome, nil
}

// enrollmentMethod returns the method that a user has shown by enrolling a device of a kind.
func enrollmentMethod(kind factor.Kind) account.Method {
	switch kind {
	case factor.OATH:
		return account.TOTP
	case factor.WebAuthn:
		return account.SecurityKey
	case factor.Push:
		return account.Push
	default:
		return account.DeviceKey
	}
}
