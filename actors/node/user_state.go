package node

import (
	"io"
	"reflect"
)

// Keys of the login state whose values belong to one user.
const (
	// KeyTwilioVerification holds the credentials and the URL of a verification that Twilio has begun.
	KeyTwilioVerification = "twilioVerification"
	// KeyPushMessageID identifies the push notification that awaits a response.
	KeyPushMessageID = "pushMessageId"

	// The pending keys each hold a device that the login has enrolled but not stored yet.
	KeyPendingOATHDevice = "oathDeviceProfile"
	KeyPendingPasskey    = "webauthnDeviceData"
	KeyPendingBinding    = "DeviceBinding.DEVICE"
)

// ForgetUser removes what was derived from the login's former user. before is the state before the node
// that has named another user, whose own values remain. A one-time password is replaced, because a journey
// may generate it before it knows the user, and may have passed it to a service without a record.
func (s *State) ForgetUser(before State, random io.Reader) error {
	isUnchanged := func(key string) bool { return reflect.DeepEqual(s.Get(key), before.Get(key)) }
	for _, key := range [...]string{
		KeyUniversalID, KeyObjectID, KeyEmail, KeyOTPDelivery, KeyOTPUser, KeyOTPAddress, KeyTwilioVerification,
		KeyPushMessageID, KeyPendingOATHDevice, KeyPendingPasskey, KeyPendingBinding,
	} {
		if isUnchanged(key) {
			s.Remove(key)
		}
	}
	if !s.Has(KeyOTP) || !isUnchanged(KeyOTP) {
		return nil
	}
	return s.ReplaceOTP(random, len(s.GetString(KeyOTP)))
}
