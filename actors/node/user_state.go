package node

import "reflect"

// Keys of the login state whose values belong to one user.
const (
	// KeyOTPDelivery holds a hash of the recipient of the one-time password, and of how it was sent.
	KeyOTPDelivery = "oneTimePasswordDelivery"
	// KeyOTPUser and KeyOTPAddress hold the account and the collected email address that the sender of the
	// one-time password had to choose from, because later nodes may collect others. KeyOTPDelivery tells
	// which of them received it. The account is omitted if it is that of the login's user.
	KeyOTPUser    = "oneTimePasswordUser"
	KeyOTPAddress = "oneTimePasswordAddress"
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
// that has named another user, whose own values remain. A one-time password remains if no one can have
// received it, which is unknown if the journey runs scripts.
func (s *State) ForgetUser(before State, runsScripts bool) {
	isUnchanged := func(key string) bool { return reflect.DeepEqual(s.Get(key), before.Get(key)) }
	for _, key := range [...]string{
		KeyUniversalID, KeyObjectID, KeyEmail, KeyTwilioVerification,
		KeyPushMessageID, KeyPendingOATHDevice, KeyPendingPasskey, KeyPendingBinding,
	} {
		if isUnchanged(key) {
			s.Remove(key)
		}
	}
	switch {
	case !isUnchanged(KeyOTP):
		s.forgetOTPDelivery()
	case runsScripts, before.Has(KeyOTPDelivery):
		s.ForgetOTP()
	}
}

// ForgetOTP removes the one-time password and the record of its delivery.
func (s *State) ForgetOTP() {
	s.Remove(KeyOTP)
	s.Remove(KeyOTPTime)
	s.forgetOTPDelivery()
}

func (s *State) forgetOTPDelivery() {
	s.Remove(KeyOTPDelivery)
	s.Remove(KeyOTPUser)
	s.Remove(KeyOTPAddress)
}
