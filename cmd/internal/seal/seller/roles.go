package seller

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// AdminRoles returns the cluster's roles, and reports whether the user is an admin.
func AdminRoles(
	ctx context.Context, c *client.Client,
) (*cerberusv1.ListRolesResponse, bool, error) {
	roles, err := admin.New(c).Roles(ctx)
	if errors.Is(err, client.ErrRefused) {
		err = nil
	}
	return roles, hasRole(roles, c.Address(), cerberusv1.Role_ROLE_ADMIN), err
}

func hasRole(roles *cerberusv1.ListRolesResponse, who abi.Address, role cerberusv1.Role) bool {
	return slices.ContainsFunc(roles.GetAccounts(), func(a *cerberusv1.Account) bool {
		return string(a.GetAddress()) == string(who[:]) && slices.Contains(a.GetRoles(), role)
	})
}

// mayAsk reports whether the cluster admits an account as a client.
func mayAsk(roles *cerberusv1.ListRolesResponse, who abi.Address) bool {
	return roles.GetOpenToClients() ||
		hasRole(roles, who, cerberusv1.Role_ROLE_CLIENT) ||
		hasRole(roles, who, cerberusv1.Role_ROLE_ADMIN)
}
