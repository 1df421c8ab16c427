"""What gateway_test.py asks over JSON, in this order; every path of the gateway is there.

A request is a path and a body. `$name` in a body is what an earlier answer had under that name. `lines` is how
many lines of an endless answer are read; `user` sends the token of the last Authenticate.
"""

from typing import NamedTuple


class Ask(NamedTuple):
    path: str
    body: str = "{}"
    lines: int = None
    user: bool = False
    method: str = "POST"


# "k" is aw==, "foo" Zm9v, "bar" YmFy, "k1" azE=, "k2" azI=, "root" and "ann" are names.
REQUESTS = [
    # Names and values of fields.
    Ask("/v3/kv/put", '{"key":"Zm9v","value":"YmFy"}'),
    Ask("/v3/kv/put", '{"key":"Zm9v","value":"YmF6","prev_kv":true}'),
    Ask("/v3/kv/put", '{"key":"Zm9v","value":"YmF6","prevKv":true}'),
    Ask("/v3/kv/put", '{"key":"azE","value":"_-8="}'),
    Ask("/v3/kv/put", '{"key":"azI=","value":"","lease":null,"nonsense":[{"a":1}]}'),
    Ask("/v3/kv/put", '{"value":"YmF6"}'),
    Ask("/v3/kv/put", '{"key":"azE=","lease":"4711"}'),
    Ask("/v3/kv/put", ' {"key":"azE=","ignore_value":true} {"key":"azE=","ignore_value":true}'),
    Ask("/v3/kv/range", '{"key":"Zm9v"}'),
    Ask("/v3/kv/range", '{"key":"aw==","range_end":"bA==","sort_order":"DESCEND","sort_target":"KEY"}'),
    Ask("/v3/kv/range", '{"key":"aw==","rangeEnd":"bA==","sortOrder":1,"sortTarget":"MOD","limit":1}'),
    Ask("/v3/kv/range", '{"key":"aw==","range_end":"bA==","limit":"1","revision":"4","keys_only":true}'),
    Ask("/v3/kv/range", '{"key":"AA==","range_end":"AA==","countOnly":true,"limit":1e0}'),
    Ask("/v3/kv/range", '{"key":"AA==","range_end":"AA==","sort_order":"NEVER"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","revision":"900"}'),
    Ask("/v3/kv/range", '{"key":"bm9uZQ=="}'),
    Ask("/v3/kv/range", ""),
    # Transactions as Patroni and APISIX write them.
    Ask("/v3/kv/txn", '{"compare":[{"target":"CREATE","create_revision":"0","key":"bGVhZGVy"}],'
        '"success":[{"request_put":{"key":"bGVhZGVy","value":"YQ=="}}]}'),
    Ask("/v3/kv/txn", '{"compare":[{"target":"CREATE","key":"bGVhZGVy","createRevision":0}],'
        '"success":[{"requestPut":{"key":"bGVhZGVy","value":"YQ=="}}],'
        '"failure":[{"requestRange":{"key":"bGVhZGVy"}}]}'),
    Ask("/v3/kv/txn", '{"compare":[{"target":"VALUE","result":"NOT_EQUAL","key":"bGVhZGVy","value":"Yg=="}],'
        '"success":[{"request_txn":{"success":[{"request_delete_range":{"key":"bGVhZGVy","prev_kv":true}}]}}]}'),
    Ask("/v3/kv/txn", '{"success":[{"request_put":{"key":"YQ=="},"request_range":{"key":"YQ=="}}]}'),
    Ask("/v3/kv/txn", '{"success":[{"request_put":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]}'),
    Ask("/v3/kv/txn"),
    Ask("/v3/kv/deleterange", '{"key":"azE=","prev_kv":true}'),
    Ask("/v3/kv/deleterange", '{"key":"azE="}'),
    Ask("/v3/kv/compaction", '{"revision":"3"}'),
    Ask("/v3/kv/compaction", '{"revision":"3"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","revision":2}'),
    # What is no request.
    Ask("/v3/kv/range", '{"key":"Zm9v"'),
    Ask("/v3/kv/range", "nonsense"),
    Ask("/v3/kv/range", "[]"),
    Ask("/v3/kv/range", '"Zm9v"'),
    Ask("/v3/kv/range", '{"key":5}'),
    Ask("/v3/kv/range", '{"key":"Zm9v!"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","limit":1.5}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","limit":"a"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","limit":9223372036854775808}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","serializable":"true"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v","key":"Zm9v"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v",}'),
    Ask("/v3/kv/range", "{'key':1}"),
    Ask("/v3/kv/range", '{"key":"\\ud800"}'),
    Ask("/v3/nothing"),
    Ask("/v3/kv/range", method="GET"),
    Ask("/v3/kv/range", method="OPTIONS"),
    # Leases.
    Ask("/v3/lease/grant", '{"TTL":"1000","ID":"77"}'),
    Ask("/v3/lease/grant", '{"TTL":1000,"ID":77}'),
    Ask("/v3/lease/grant", '{"TTL":"9000000001"}'),
    Ask("/v3/kv/put", '{"key":"azE=","value":"YQ==","lease":77}'),
    Ask("/v3/lease/timetolive", '{"ID":"77","keys":true}'),
    Ask("/v3/kv/lease/timetolive", '{"ID":"78"}'),
    Ask("/v3/lease/leases"),
    Ask("/v3/kv/lease/leases"),
    Ask("/v3/lease/keepalive", '{"ID":"77"}'),
    Ask("/v3/lease/keepalive", '{"ID":"77"}\n{"ID":78}'),
    # Watches.
    Ask("/v3/watch", '{"create_request":{"key":"Zm9v","start_revision":"3"}}', lines=2),
    Ask("/v3/watch", '{"createRequest":{"key":"aw==","rangeEnd":"bA==","startRevision":4,"filters":["NOPUT"],'
        '"prevKv":true,"watchId":"9"}}', lines=2),
    Ask("/v3/watch", '{"create_request":{"key":"Zm9v","start_revision":"1"}}', lines=2),
    # Locks and elections.
    Ask("/v3/lock/lock", '{"name":"bG9jaw==","lease":"77"}'),
    Ask("/v3/lock/unlock", '{"key":"bG9jay80ZA=="}'),
    Ask("/v3/lock/lock", '{"name":"bG9jaw==","lease":"78"}'),
    Ask("/v3/election/leader", '{"name":"ZWxlY3Q="}'),
    Ask("/v3/election/campaign", '{"name":"ZWxlY3Q=","lease":"77","value":"YQ=="}'),
    Ask("/v3/election/proclaim", '{"leader":$leader,"value":"Yg=="}'),
    Ask("/v3/election/leader", '{"name":"ZWxlY3Q="}'),
    Ask("/v3/election/observe", '{"name":"ZWxlY3Q="}', lines=1),
    Ask("/v3/election/resign", '{"leader":$leader}'),
    Ask("/v3/election/resign"),
    Ask("/v3/lease/revoke", '{"ID":"77"}'),
    Ask("/v3/kv/lease/revoke", '{"ID":"77"}'),
    # Members and maintenance.
    Ask("/v3/cluster/member/list"),
    Ask("/v3/cluster/member/add", '{"peerURLs":["http://127.0.0.1:9"],"isLearner":true}'),
    Ask("/v3/cluster/member/add", '{"peerURLs":["nonsense"]}'),
    Ask("/v3/cluster/member/update", '{"ID":"1","peerURLs":["http://127.0.0.1:99"]}'),
    Ask("/v3/cluster/member/promote", '{"ID":$ID}'),
    Ask("/v3/cluster/member/remove", '{"ID":$ID}'),
    Ask("/v3/cluster/member/remove", '{"ID":$ID}'),
    Ask("/v3/maintenance/alarm", '{"action":"GET"}'),
    Ask("/v3/maintenance/alarm", '{"action":"ACTIVATE","alarm":"NOSPACE","memberID":"5"}'),
    Ask("/v3/maintenance/alarm", '{"action":2,"alarm":1,"memberID":5}'),
    Ask("/v3/maintenance/status"),
    Ask("/v3/maintenance/hash"),
    Ask("/v3/maintenance/hashkv", '{"revision":"0"}'),
    Ask("/v3/maintenance/defragment"),
    Ask("/v3/maintenance/transfer-leadership", '{"targetID":"1"}'),
    Ask("/v3/maintenance/downgrade", '{"action":"VALIDATE","version":"x"}'),
    # Users.
    Ask("/v3/auth/status"),
    Ask("/v3/auth/enable"),
    Ask("/v3/auth/user/add", '{"name":"root","password":"secret"}'),
    Ask("/v3/auth/user/add", '{"name":"ann","password":"secret"}'),
    Ask("/v3/auth/user/add", '{"name":"ann","password":"secret"}'),
    Ask("/v3/auth/user/changepw", '{"name":"ann","password":"hidden"}'),
    Ask("/v3/auth/role/add", '{"name":"root"}'),
    Ask("/v3/auth/role/add", '{"name":"reader"}'),
    Ask("/v3/auth/role/grant", '{"name":"reader","perm":{"permType":"READ","key":"Zm9v"}}'),
    Ask("/v3/auth/role/grant", '{"name":"reader","perm":{"permType":"READWRITE","key":"YQ==","range_end":"Yg=="}}'),
    Ask("/v3/auth/role/get", '{"role":"reader"}'),
    Ask("/v3/auth/role/revoke", '{"role":"reader","key":"YQ==","range_end":"Yg=="}'),
    Ask("/v3/auth/role/list"),
    Ask("/v3/auth/user/grant", '{"user":"root","role":"root"}'),
    Ask("/v3/auth/user/grant", '{"user":"ann","role":"reader"}'),
    Ask("/v3/auth/user/get", '{"name":"ann"}'),
    Ask("/v3/auth/user/list"),
    Ask("/v3/auth/enable"),
    Ask("/v3/auth/authenticate", '{"name":"ann","password":"wrong"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v"}'),
    Ask("/v3/auth/authenticate", '{"name":"ann","password":"hidden"}'),
    Ask("/v3/kv/range", '{"key":"Zm9v"}', user=True),
    Ask("/v3/kv/put", '{"key":"Zm9v"}', user=True),
    Ask("/v3/auth/authenticate", '{"name":"root","password":"secret"}'),
    Ask("/v3/auth/user/revoke", '{"name":"ann","role":"reader"}', user=True),
    Ask("/v3/auth/user/delete", '{"name":"ann"}', user=True),
    Ask("/v3/auth/role/delete", '{"role":"reader"}', user=True),
    Ask("/v3/auth/disable", user=True),
    Ask("/v3/auth/status"),
]
