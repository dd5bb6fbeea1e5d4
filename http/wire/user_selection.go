package wire

// ParameterOnly is the query parameter that holds a UserSelection.
const ParameterOnly = "only"

// UserSelection limits a list of users by the state of their accounts. A page of such a list can be short or empty
// although more pages follow.
type UserSelection string

// The selections. OnlyNotInvited selects users who have no way to sign in and no pending invitation.
const (
	OnlyWithRole            UserSelection = "role"
	OnlyDisabled            UserSelection = "disabled"
	OnlyLocked              UserSelection = "locked"
	OnlyInvited             UserSelection = "invited"
	OnlyNotInvited          UserSelection = "notInvited"
	OnlyWithSecondFactor    UserSelection = "secondFactor"
	OnlyWithoutSecondFactor UserSelection = "noSecondFactor"
)
