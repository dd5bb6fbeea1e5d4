// The time range of a search is entered in the browser's time zone.
const formatDateTimeInput = (at) => `${at.getFullYear()}-${padTwoDigits(at.getMonth() + 1)}-${padTwoDigits(at.getDate())}T${padTwoDigits(at.getHours())}:${padTwoDigits(at.getMinutes())}`
for (const input of document.querySelectorAll('[type=datetime-local]')) {
  if (input.value) input.value = formatDateTimeInput(new Date(`${input.value}Z`))
  input.form.onformdata = ({ formData }) => {
    const at = formData.get(input.name)
    if (at) formData.set(input.name, new Date(at).toISOString()); else formData.delete(input.name)
  }
}
const night = $('[data-night]')
if (night) {
  const to = new URL(night.href), evening = new Date()
  evening.setHours(18, 0, 0, 0)
  if (evening > Date.now()) evening.setDate(evening.getDate() - 1)
  to.searchParams.set('since', evening.toISOString())
  evening.setHours(24 + 8)
  to.searchParams.set('until', evening.toISOString())
  night.href = to
  if (night.href === location.href) night.ariaCurrent = 'true'
}
$('[data-utc]')?.remove()
