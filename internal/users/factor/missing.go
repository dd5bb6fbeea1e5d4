package factor

// missingDeviceID is the UUID of the device that Missing returns.
const missingDeviceID = "not-imported"

// Missing returns an OATH device that stands for a second factor that an import could not
// migrate. It has no secret, so it accepts no code. The user cannot log in with only a password until
// an administrator removes the device.
func Missing() Device {
	return Device{UUID: missingDeviceID, Name: "Second factor that was not imported"}
}

// OnlyMissing reports whether devices consists of the device that Missing returns.
func OnlyMissing(devices []Device) bool {
	return len(devices) == 1 && devices[0].UUID == missingDeviceID
}
