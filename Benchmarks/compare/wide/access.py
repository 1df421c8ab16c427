"""The stories of the service Auth."""

from wide.site import Site, nothing

PASSWORD, WITHOUT_PASSWORD = "password", {"no_password": True}


def accounts(site: Site) -> None:
    inputs = site.inputs
    names = [key.decode() for key in inputs.keys(b"name", inputs.count(100))]
    few = names[:len(inputs.repetitions(20))]
    site.calls("UserAdd", "UserAdd", [{"name": name, "options": WITHOUT_PASSWORD} for name in names])
    site.calls("RoleAdd", "RoleAdd", [{"name": name} for name in names])
    one = names[0]
    site.calls("UserGrantRole to one user", "UserGrantRole", [{"user": one, "role": name} for name in names])
    permissions = [{"key": name.encode(), "permType": "READWRITE"} for name in names]
    site.calls("RoleGrantPermission to one role", "RoleGrantPermission",
               [{"name": one, "perm": each} for each in permissions])
    for method, fields in {"UserGet": {"name": one}, "RoleGet": {"role": one}, "UserList": {}, "RoleList": {}}.items():
        site.calls(method, method, [fields] * len(few))
    site.calls("RoleRevokePermission", "RoleRevokePermission", [{"role": one, "key": name.encode()} for name in few])
    site.calls("UserRevokeRole", "UserRevokeRole", [{"name": one, "role": name} for name in few])
    site.calls("RoleDelete", "RoleDelete", [{"role": name} for name in few])
    site.calls("UserDelete", "UserDelete", [{"name": name} for name in few])


def tokens(site: Site) -> None:
    """The members have the lowest cost of bcrypt, so that many tokens are made quickly."""
    inputs, direct = site.inputs, site.direct
    names = [key.decode() for key in inputs.keys(b"name", inputs.count(50))]
    direct.flood("RoleAdd", ({"name": name} for name in ("root", *names)))
    for user, roles in (("root", ["root"]), ("reader", names)):
        direct.ask("UserAdd", name=user, password=PASSWORD)
        direct.flood("UserGrantRole", ({"user": user, "role": role} for role in roles))
    direct.flood("RoleGrantPermission", (
        {"name": name, "perm": {"key": name.encode(), "permType": "READWRITE"}} for name in names))
    site.calls("AuthEnable", "AuthEnable", [{}])
    login = {"name": "reader", "password": PASSWORD}
    site.calls("Authenticate", "Authenticate", [login] * len(names), floor="bcrypt", answer=nothing)
    site.caller.token = direct.ask("Authenticate", **login).token
    keys = [{"key": inputs.chance.choice(names).encode()} for _ in inputs.repetitions()]
    site.calls("Put with a token", "Put", keys)
    site.calls("Range with a token", "Range", keys)
    root = {"name": "root", "password": PASSWORD}
    site.caller.token = direct.ask("Authenticate", **root).token
    site.calls("AuthStatus", "AuthStatus", [{}] * len(keys))
    site.calls("UserChangePassword", "UserChangePassword", [login], floor="bcrypt")
    site.caller.token = direct.ask("Authenticate", **root).token
    site.calls("AuthDisable", "AuthDisable", [{}])
