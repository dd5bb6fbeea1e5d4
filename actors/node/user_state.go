package node

import "reflect"

// Keys of the login state whose values belong to one user.
const (
	// KeyOTPDelivery holds a hash of the recipient of the one-time password, and of how it was sent.
	KeyOTPDelivery = "oneTimePasswordDelivery"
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
// that has named another user, whose own values remain.
func (s *State) ForgetUser(before State) {
	for _, key := range [...]string{
		KeyUniversalID, KeyObjectID, KeyEmail, KeyOTP, KeyOTPTime, KeyOTPDelivery, KeyTwilioVerification,
		KeyPushMessageID, KeyPendingOATHDevice, KeyPendingPasskey, KeyPendingBinding,
	} {
		if reflect.DeepEqual(s.Get(key), before.Get(key)) {
			s.Remove(key)
		}
	}
}
