
const selectAll = $('[data-select-all]')
if (selectAll) selectAll.hidden = false
selectAll?.addEventListener('change', () => {
  for (const box of document.querySelectorAll('#user-list [name=user]')) box.checked = selectAll.checked
})

// A filter reads a limited number of users per request, so the list collects the following pages until it is full.
const fullListRows = 50
const continueSearch = async () => {
  const rows = $('#user-list tbody')
  const isFirstPage = !$('#user-pager a:not([rel])')
  while ($('[data-searches]') && rows.children.length < fullListRows) {
    $('[data-searches]').textContent = 'Searching further…'
    const response = await fetch($('#user-pager [rel=next]').href).catch(() => null)
    if (!response?.ok) {
      $('[data-searches]').textContent = 'The search was interrupted. It continues on the next page.'
      return
    }
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    rows.append(...page.querySelectorAll('#user-list tbody tr'))
    $('#user-pager').replaceChildren(...page.querySelector('#user-pager').childNodes)
    if (isFirstPage) $('#user-pager a:not([rel])').remove()
    if (rows.children.length === 0 && !$('[data-searches]')) $('#user-list').replaceWith(page.querySelector('#user-list'))
  }
  $('[data-searches]')?.remove()
}
continueSearch()
