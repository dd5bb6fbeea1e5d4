package nodes

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/google/uuid"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// passkeyStorage is the node that stores a passkey whose storage the registration node postponed,
// for example until the user's account exists.
type passkeyStorage struct {
	generateRecoveryCodes bool
	maxDevices            int
}

// passkeyStorageType returns the WebAuthn Device Storage node type, which stores a passkey that an
// earlier registration node left in the login state.
func passkeyStorageType() node.Type {
	return node.Type{
		Name:  "WebAuthnDeviceStorageNode",
		Title: "WebAuthn Device Storage Node",
		Help:  describePasskeyStorage(),
		New: func(c *node.Config) (node.Node, error) {
			n := passkeyStorage{
				generateRecoveryCodes: c.Bool("generateRecoveryCodes", "Generate recovery codes", node.Default(true)),
				maxDevices:            c.Int("maxSavedDevices", "Maximum saved devices"),
			}
			c.Inputs(node.KeyUsername, node.KeyPendingPasskey)
			c.Outcomes(outcomeSuccess, outcomeFailure)
			if n.maxDevices > 0 {
				c.Outcomes(outcomeDeviceLimit)
			}
			declareEnrollment(c, outcomeSuccess, fact.Passkey|fact.UserVerification|fact.RecoveryCode)
			return n, nil
		},
	}
}

// describePasskeyStorage returns the reference documentation of the WebAuthn Device Storage node
// type.
func describePasskeyStorage() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Saves a newly registered passkey in the user's profile. " +
			"Use this node after a WebAuthn Registration Node that has `postponeDeviceProfileStorage` set.",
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

// Process reads the passkey that an earlier registration node left in the login state, and stores
// it in the user's account. The outcome is "success", "failure" or "exceedDeviceLimit".
func (n passkeyStorage) Process(c *node.Context) (node.Action, error) {
	var device factor.Device
	if json.Unmarshal([]byte(c.State.GetString(node.KeyPendingPasskey)), &device) != nil || device.CredentialID == "" {
		return node.Goto(outcomeFailure), nil
	}
	c.State.Remove(node.KeyPendingPasskey)
	outcome, err := enrollDevice(c, device, factor.WebAuthn, n.generateRecoveryCodes, n.maxDevices)
	return node.Goto(outcome), err
}

// storeOATHDevice stores a newly enrolled authenticator app in the user's account, which also
// cancels an earlier opt-out. It removes the pending device from the login state.
func storeOATHDevice(c *node.Context, device factor.Device, withRecoveryCodes bool) (node.Action, error) {
	c.State.Remove(node.KeyPendingOATHDevice)
	c.State.Remove(keyOATHRecoveryEnabled)
	outcome, err := enrollDevice(c, device, factor.OATH, withRecoveryCodes, 0)
	if outcome == outcomeSuccess {
		forgetAppSeed(c)
		return node.Goto(mfaSuccess), err
	}
	return node.Goto(mfaFailure), err
}

// oathStorageType returns the node type that stores an authenticator app whose storage the
// registration node postponed, for example until the user has entered a valid code.
func oathStorageType() node.Type {
	return node.Type{
		Name:  "OathDeviceStorageNode",
		Title: "OATH Device Storage Node",
		Help:  describeOATHStorage(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPendingOATHDevice, keyOATHRecoveryEnabled)
			c.Outcomes(mfaSuccess, mfaFailure)
			declareEnrollment(c, mfaSuccess, fact.TOTP|fact.RecoveryCode)
			return oathStorage{}, nil
		},
	}
}

func describeOATHStorage() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Saves a newly enrolled authenticator app in the user's profile. " +
			"Use this node after an OATH Registration node that has `postponeDeviceProfileStorage` set.",
		Outcomes: map[string]string{
			"successOutcome": "The authenticator app was stored.",
			"failureOutcome": "There is no new authenticator app, or it could not be stored.",
		},
	}
}

type oathStorage struct{}

// Process saves the authenticator app that an earlier node has enrolled to the user's account, and
// takes the success outcome. It takes the failure outcome if there is no such app or it cannot be
// stored.
func (oathStorage) Process(c *node.Context) (node.Action, error) {
	device, ok := pendingOATHDevice(c)
	if !ok {
		return node.Goto(mfaFailure), nil
	}
	withRecoveryCodes, _ := c.State.Get(keyOATHRecoveryEnabled).(bool)
	return storeOATHDevice(c, device, withRecoveryCodes)
}

// deviceBindingStorageType returns the node type that stores a device whose storage the Device
// Binding node postponed.
func deviceBindingStorageType() node.Type {
	return node.Type{
		Name:  "DeviceBindingStorageNode",
		Title: "Device Binding Storage",
		Help:  describeDeviceBindingStorage(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPendingBinding)
			c.Outcomes(node.True, node.False)
			declareEnrollment(c, node.True, fact.DeviceKey)
			return deviceBindingStorage{}, nil
		},
	}
}

func describeDeviceBindingStorage() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Saves a newly bound device in the user's profile. " +
			"Use this node after a Device Binding node that has `postponeDeviceProfileStorage` set. " +
			"The outcome is `true` if the device was stored.",
	}
}

type deviceBindingStorage struct{}

// Process saves the mobile device that an earlier Device Binding node has verified to the user's
// account, and takes the outcome "true". It takes "false" if there is no such device or it cannot
// be stored.
func (deviceBindingStorage) Process(c *node.Context) (node.Action, error) {
	var device factor.Device
	if json.Unmarshal([]byte(c.State.GetString(node.KeyPendingBinding)), &device) != nil || device.UUID == "" {
		return node.Goto(node.False), nil
	}
	outcome, err := storeDevice(c, node.Do(c, node.Lookup{User: c.User()}), device, factor.Bound, 0)
	return node.BoolOutcome(outcome == outcomeSuccess), err
}

// readDevices returns the user's devices of the given kind. It returns an error if the user has
// devices but none is readable, as after an encrypted import from PingAM. Treating that as "no
// devices" would let an attacker enroll a new device with only the password.
func readDevices(user identity.Identity, kind factor.Kind) ([]factor.Device, error) {
	all := factor.Devices(user, kind)
	if len(all) == 0 && len(user.Values(string(kind))) > 0 {
		return nil, fmt.Errorf("the user's %s cannot be read: check the LDAP directory's access rules, import them unencrypted, or remove them", kind)
	}
	if factor.OnlyMissing(all) {
		return nil, node.Refusal{
			Reason: node.MFARequired,
			Text:   `the user had a second factor that the import could not take over: confirm the user's identity, then run "sojourn users remove-device NAME oath"`,
		}
	}
	return all, nil
}

// recordDeviceUse updates the last-access time of a device that has authenticated the user. The
// update is best effort. It is not retried after a concurrent change to the account, because that
// change may have removed the device.
func recordDeviceUse(c *node.Context, user identity.Identity, kind factor.Kind, used factor.Device) error {
	for _, device := range factor.Devices(user, kind) {
		if device.UUID != used.UUID {
			continue
		}
		device.LastAccess = c.Now.UnixMilli()
		change, err := device.StoreChange(user, kind, c.Now)
		if err != nil {
			return err
		}
		node.Do(c, node.Update{User: user.Name, Change: change, Optional: true})
	}
	return nil
}

// newDevice returns a device with a random UUID and the current time as its creation and
// last-access time.
func newDevice(c *node.Context, name string) (factor.Device, error) {
	id, err := uuid.NewRandomFromReader(c.Rand)
	if err != nil {
		return factor.Device{}, fmt.Errorf("generate a device ID: %w", err)
	}
	return factor.Device{UUID: id.String(), Name: name, Created: c.Now.UnixMilli(), LastAccess: c.Now.UnixMilli()}, nil
}

// enrollDevice stores device in the account of the login's user, after generating recovery codes if
// requested. See storeDevice for maxDevices and apps.
func enrollDevice(c *node.Context, device factor.Device, kind factor.Kind, withRecoveryCodes bool, maxDevices int, apps ...factor.Device) (tree.Outcome, error) {
	if withRecoveryCodes {
		if err := issueRecoveryCodes(c, &device); err != nil {
			return outcomeFailure, err
		}
	}
	return storeDevice(c, node.Do(c, node.Lookup{User: c.User()}), device, kind, maxDevices, apps...)
}

// issueRecoveryCodes generates new recovery codes for device, and puts them into transient state
// for the Recovery Code Display node.
func issueRecoveryCodes(c *node.Context, device *factor.Device) error {
	codes, err := device.NewRecoveryCodes(c.Rand)
	c.State.PutTransient(keyRecoveryCodes, toAnySlice(codes))
	c.State.PutTransient(keyRecoveryDeviceName, device.Name)
	return err
}

// storeDevice adds device to the user's account with compare-and-set, retrying after a concurrent
// update. It returns outcomeDeviceLimit if the user already has maxDevices other devices of that
// kind; 0 means no limit. If the device is not stored, its recovery codes are discarded so that
// they are never shown. apps are authenticator apps to store in the same write.
func storeDevice(c *node.Context, user node.UserResult, device factor.Device, kind factor.Kind, maxDevices int, apps ...factor.Device) (tree.Outcome, error) {
	outcome := outcomeFailure
	for user.OK {
		others := factor.Devices(user.Identity, kind)
		if slices.ContainsFunc(others, device.SameVersion) {
			c.VerifiedDevice(user.Identity.Name, enrollmentMethod(kind), device.Tag())
			return outcomeSuccess, nil
		}
		others = slices.DeleteFunc(others, device.Replaces)
		if maxDevices > 0 && len(others) >= maxDevices {
			outcome = outcomeDeviceLimit
			break
		}
		change, err := device.StoreChange(user.Identity, kind, c.Now)
		if err != nil {
			return outcomeFailure, err
		}
		if kind == factor.OATH || kind == factor.Push {
			change.Attributes[kind.ChoiceAttribute()] = []string{factor.Chosen}
		}
		for _, app := range apps {
			appChange, err := app.StoreChange(identity.Apply(user.Identity, change), factor.OATH, c.Now)
			if err != nil {
				return outcomeFailure, err
			}
			maps.Copy(change.Attributes, appChange.Attributes)
			change.Attributes[factor.OATH.ChoiceAttribute()] = []string{factor.Chosen}
		}
		user = node.Do(c, node.Update{User: user.Identity.Name, Change: change})
	}
	if kind.HasRecoveryCodes() {
		c.State.Remove(keyRecoveryCodes)
		c.State.Remove(keyRecoveryDeviceName)
	}
	return outcome, nil
}

// enrollmentMethod returns the authentication method, such as TOTP, that counts as verified for the
// current login once the user has enrolled a device of the given kind.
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

// declareEnrollment declares that a node stores an authenticator when it takes the outcome. The engine records
// an enrollment as an authentication method, but it does not prove who the user is.
func declareEnrollment(c *node.Config, outcome tree.Outcome, stored fact.Credentials) {
	c.Always(fact.MayIdentify)
	c.On(outcome, fact.Stores(stored))
}
