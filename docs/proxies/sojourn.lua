-- Forward auth action for HAProxy. It asks Sojourn to authenticate each request, and tries the next
-- member if one is unavailable. The environment variable SOJOURN lists the URLs, separated by commas.
local members = {}
for url in os.getenv("SOJOURN"):gmatch("[^,]+") do members[#members + 1] = url end
local turn = 0

local function joined(values, separator)
  local all = {}
  for i = 0, #values do all[#all + 1] = values[i] end
  return table.concat(all, separator)
end

core.register_action("sojourn", { "http-req" }, function(txn)
  local has = txn.http:req_get_headers()
  local headers = {
    ["x-forwarded-method"] = { txn.f:method() },
    ["x-forwarded-proto"] = { joined(has["x-forwarded-proto"] or { [0] = "http" }, "") },
    ["x-forwarded-host"] = { joined(has["host"] or { [0] = "" }, "") },
    ["x-forwarded-uri"] = { txn.f:pathq() },
    ["x-forwarded-for"] = { txn.f:src() },
  }
  if has["cookie"] then headers["cookie"] = { joined(has["cookie"], "; ") } end
  -- Rules by path and method must see the headers that override those.
  for _, name in ipairs({ "accept", "x-requested-with", "x-http-method-override", "x-http-method", "x-method-override", "x-original-url", "x-rewrite-url" }) do
    if has[name] then headers[name] = { joined(has[name], ", ") } end
  end
  local status, answer = 503, nil
  for _ = 1, #members do
    turn = turn % #members + 1
    local asked, got = pcall(function()
      return core.httpclient():get({ url = members[turn], headers = headers, timeout = 2000 })
    end)
    if asked and got and got.status and got.status > 0 and got.status < 500 then
      status, answer = got.status, got.headers
      break
    end
  end
  txn:set_var("txn.sojourn_status", status)
  for header, name in pairs({ location = "location", ["remote-user"] = "user", ["remote-realm"] = "realm", cookie = "cookie" }) do
    if answer and answer[header] then txn:set_var("txn.sojourn_" .. name, answer[header][0]) end
  end
end, 0)
