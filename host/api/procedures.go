package api

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Procedures lists the paths of all procedures of the public API, such as
// "/cerberus.v1.TaskService/GetTask".
func Procedures() []string {
	var list []string
	for _, file := range []protoreflect.FileDescriptor{
		cerberusv1.File_cerberus_v1_node_proto, cerberusv1.File_cerberus_v1_blob_proto,
		cerberusv1.File_cerberus_v1_brain_proto, cerberusv1.File_cerberus_v1_task_proto,
		cerberusv1.File_cerberus_v1_library_proto, cerberusv1.File_cerberus_v1_account_proto,
		cerberusv1.File_cerberus_v1_network_proto, cerberusv1.File_cerberus_v1_language_proto,
		cerberusv1.File_cerberus_v1_voucher_proto, cerberusv1.File_cerberus_v1_debug_proto,
		cerberusv1.File_cerberus_v1_time_proto, cerberusv1.File_cerberus_v1_seal_proto,
		cerberusv1.File_cerberus_v1_member_proto, cerberusv1.File_cerberus_v1_study_proto,
		cerberusv1.File_cerberus_v1_pool_proto,
	} {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				name := string(service.Methods().Get(j).Name())
				list = append(list, "/"+string(service.FullName())+"/"+name)
			}
		}
	}
	return list
}
