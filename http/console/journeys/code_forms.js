// A script or a test file can take longer to write than a session lasts. Before such a form is sent, this script checks
// that the server is reachable and the session is valid, because the browser would otherwise leave the page and its text.

// findSendingObstacle returns the reason why a form cannot be sent now, or '' if there is none. It requests the
// dialog for a new journey, because requesting the current page again could run all stored tests.
async function findSendingObstacle () {
  try {
    const { type } = await fetch(`new${location.search}`, { method: 'HEAD', redirect: 'manual' })
    return type === 'opaqueredirect' ? 'Your session has expired, so your text was not sent. Sign in again in another tab, and then send it again.' : ''
  } catch { return 'The server did not respond, so your text was not sent. Try again.' }
}

for (const form of document.querySelectorAll('form.form:not([data-in-place]):has(textarea.code)')) {
  form.addEventListener('submit', async (event) => {
    event.preventDefault()
    if (form.ariaBusy) return
    form.ariaBusy = 'true'
    const obstacle = await findSendingObstacle()
    setTimeout(() => { form.ariaBusy = null }, obstacle ? 0 : resubmitDelay)
    if (!obstacle) return form.submit()
    showAlert(obstacle)
    $('main > .note').scrollIntoView({ block: 'nearest' })
  })
}
