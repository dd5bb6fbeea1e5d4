
// A file that is too large is refused before it is sent.
$('[data-max-bytes]')?.addEventListener('change', ({ target, currentTarget: { dataset } }) => {
  target.setCustomValidity(target.files[0]?.size > Number(dataset.maxBytes) ? dataset.tooLarge : '')
  target.reportValidity()
})

// An import, or the invitation of all users, continues by itself. Each step is safe to repeat, so a failed request is sent again.
const importRetryDelay = 2000
const runImportStep = async (form) => {
  const response = await fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form)) })
  if (response.status === 401) return location.assign(form.action) // the session has ended
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  if (response.status >= 502) throw new Error(response.statusText)
  $('main').replaceChildren(...page.querySelector('main').childNodes)
  document.title = page.title
  $('main').focus()
  return true
}
const continueImport = async () => {
  for (let form; (form = $('form[data-continues]'));) {
    form.querySelector('button').hidden = true
    try {
      if (!await runImportStep(form)) return
    } catch {
      form.elements.repeated.value = 'true'
      form.querySelector('[data-offline]').hidden = false
      await new Promise((resolve) => setTimeout(resolve, importRetryDelay))
    }
  }
}
continueImport()
