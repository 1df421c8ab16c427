// Written by tools/generate-kubernetes from k8s.io/api and k8s.io/apimachinery v0.36.3. Do not edit.
// The names and numbers are Copyright The Kubernetes Authors, under the Apache License, Version 2.0.

let packagesText = """
admission.k8s.io/v1 admission.v1
admission.k8s.io/v1beta1 admission.v1beta1
admissionregistration.k8s.io/v1 admissionregistration.v1
admissionregistration.k8s.io/v1alpha1 admissionregistration.v1alpha1
admissionregistration.k8s.io/v1beta1 admissionregistration.v1beta1
apidiscovery.k8s.io/v2 apidiscovery.v2
apidiscovery.k8s.io/v2beta1 apidiscovery.v2beta1
internal.apiserver.k8s.io/v1alpha1 apiserverinternal.v1alpha1
apps/v1 apps.v1
apps/v1beta1 apps.v1beta1
apps/v1beta2 apps.v1beta2
authentication.k8s.io/v1 authentication.v1
authentication.k8s.io/v1alpha1 authentication.v1alpha1
authentication.k8s.io/v1beta1 authentication.v1beta1
authorization.k8s.io/v1 authorization.v1
authorization.k8s.io/v1beta1 authorization.v1beta1
autoscaling/v1 autoscaling.v1
autoscaling/v2 autoscaling.v2
batch/v1 batch.v1
batch/v1beta1 batch.v1beta1
certificates.k8s.io/v1 certificates.v1
certificates.k8s.io/v1alpha1 certificates.v1alpha1
certificates.k8s.io/v1beta1 certificates.v1beta1
coordination.k8s.io/v1 coordination.v1
coordination.k8s.io/v1alpha2 coordination.v1alpha2
coordination.k8s.io/v1beta1 coordination.v1beta1
v1 core.v1
discovery.k8s.io/v1 discovery.v1
discovery.k8s.io/v1beta1 discovery.v1beta1
events.k8s.io/v1 events.v1
events.k8s.io/v1beta1 events.v1beta1
extensions/v1beta1 extensions.v1beta1
flowcontrol.apiserver.k8s.io/v1 flowcontrol.v1
flowcontrol.apiserver.k8s.io/v1beta1 flowcontrol.v1beta1
flowcontrol.apiserver.k8s.io/v1beta2 flowcontrol.v1beta2
flowcontrol.apiserver.k8s.io/v1beta3 flowcontrol.v1beta3
imagepolicy.k8s.io/v1alpha1 imagepolicy.v1alpha1
networking.k8s.io/v1 networking.v1
networking.k8s.io/v1beta1 networking.v1beta1
node.k8s.io/v1 node.v1
node.k8s.io/v1alpha1 node.v1alpha1
node.k8s.io/v1beta1 node.v1beta1
policy/v1 policy.v1
policy/v1beta1 policy.v1beta1
rbac.authorization.k8s.io/v1 rbac.v1
rbac.authorization.k8s.io/v1alpha1 rbac.v1alpha1
rbac.authorization.k8s.io/v1beta1 rbac.v1beta1
resource.k8s.io/v1 resource.v1
resource.k8s.io/v1alpha3 resource.v1alpha3
resource.k8s.io/v1beta1 resource.v1beta1
resource.k8s.io/v1beta2 resource.v1beta2
scheduling.k8s.io/v1 scheduling.v1
scheduling.k8s.io/v1alpha2 scheduling.v1alpha2
scheduling.k8s.io/v1beta1 scheduling.v1beta1
storage.k8s.io/v1 storage.v1
storage.k8s.io/v1alpha1 storage.v1alpha1
storage.k8s.io/v1beta1 storage.v1beta1
storagemigration.k8s.io/v1beta1 storagemigration.v1beta1
"""

let messagesText = """
admissionregistration.v1.ApplyConfiguration 1:expression:omitEmpty:string
admissionregistration.v1.AuditAnnotation 1:key:one:string 2:valueExpression:one:string
admissionregistration.v1.ExpressionWarning 2:fieldRef:one:string 3:warning:one:string
admissionregistration.v1.JSONPatch 1:expression:omitEmpty:string
admissionregistration.v1.MatchCondition 1:name:one:string 2:expression:one:string
admissionregistration.v1.MatchResources 1:namespaceSelector:one:meta.v1.LabelSelector 2:objectSelector:one:meta.v1.LabelSelector 3:resourceRules:list:admissionregistration.v1.NamedRuleWithOperations 4:excludeResourceRules:list:admissionregistration.v1.NamedRuleWithOperations 7:matchPolicy:one:string
admissionregistration.v1.MutatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1.MutatingAdmissionPolicySpec
admissionregistration.v1.MutatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1.MutatingAdmissionPolicyBindingSpec
admissionregistration.v1.MutatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1.ParamRef 3:matchResources:one:admissionregistration.v1.MatchResources
admissionregistration.v1.MutatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1.ParamKind 2:matchConstraints:one:admissionregistration.v1.MatchResources 3:variables:list:admissionregistration.v1.Variable 4:mutations:list:admissionregistration.v1.Mutation 5:failurePolicy:one:string 6:matchConditions:list:admissionregistration.v1.MatchCondition 7:reinvocationPolicy:omitEmpty:string
admissionregistration.v1.MutatingWebhook 1:name:one:string 2:clientConfig:one:admissionregistration.v1.WebhookClientConfig 3:rules:list:admissionregistration.v1.RuleWithOperations 4:failurePolicy:one:string 9:matchPolicy:one:string 5:namespaceSelector:one:meta.v1.LabelSelector 11:objectSelector:one:meta.v1.LabelSelector 6:sideEffects:one:string 7:timeoutSeconds:one:int 8:admissionReviewVersions:list:string 10:reinvocationPolicy:one:string 12:matchConditions:list:admissionregistration.v1.MatchCondition
admissionregistration.v1.MutatingWebhookConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:webhooks:list:admissionregistration.v1.MutatingWebhook
admissionregistration.v1.Mutation 2:patchType:one:string 3:applyConfiguration:one:admissionregistration.v1.ApplyConfiguration 4:jsonPatch:one:admissionregistration.v1.JSONPatch
admissionregistration.v1.NamedRuleWithOperations 1:resourceNames:list:string 2:ruleWithOperations:inline:admissionregistration.v1.RuleWithOperations
admissionregistration.v1.ParamKind 1:apiVersion:omitEmpty:string 2:kind:omitEmpty:string
admissionregistration.v1.ParamRef 1:name:omitEmpty:string 2:namespace:omitEmpty:string 3:selector:one:meta.v1.LabelSelector 4:parameterNotFoundAction:one:string
admissionregistration.v1.Rule 1:apiGroups:list:string 2:apiVersions:list:string 3:resources:list:string 4:scope:one:string
admissionregistration.v1.RuleWithOperations 1:operations:list:string 2:rule:inline:admissionregistration.v1.Rule
admissionregistration.v1.ServiceReference 1:namespace:one:string 2:name:one:string 3:path:one:string 4:port:one:int
admissionregistration.v1.TypeChecking 1:expressionWarnings:list:admissionregistration.v1.ExpressionWarning
admissionregistration.v1.ValidatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1.ValidatingAdmissionPolicySpec 3:status:omitEmpty:admissionregistration.v1.ValidatingAdmissionPolicyStatus
admissionregistration.v1.ValidatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1.ParamRef 3:matchResources:one:admissionregistration.v1.MatchResources 4:validationActions:list:string
admissionregistration.v1.ValidatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1.ParamKind 2:matchConstraints:one:admissionregistration.v1.MatchResources 3:validations:list:admissionregistration.v1.Validation 4:failurePolicy:one:string 5:auditAnnotations:list:admissionregistration.v1.AuditAnnotation 6:matchConditions:list:admissionregistration.v1.MatchCondition 7:variables:list:admissionregistration.v1.Variable
admissionregistration.v1.ValidatingAdmissionPolicyStatus 1:observedGeneration:omitEmpty:int 2:typeChecking:one:admissionregistration.v1.TypeChecking 3:conditions:list:meta.v1.Condition
admissionregistration.v1.ValidatingWebhook 1:name:one:string 2:clientConfig:one:admissionregistration.v1.WebhookClientConfig 3:rules:list:admissionregistration.v1.RuleWithOperations 4:failurePolicy:one:string 9:matchPolicy:one:string 5:namespaceSelector:one:meta.v1.LabelSelector 10:objectSelector:one:meta.v1.LabelSelector 6:sideEffects:one:string 7:timeoutSeconds:one:int 8:admissionReviewVersions:list:string 11:matchConditions:list:admissionregistration.v1.MatchCondition
admissionregistration.v1.ValidatingWebhookConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:webhooks:list:admissionregistration.v1.ValidatingWebhook
admissionregistration.v1.Validation 1:expression:one:string 2:message:omitEmpty:string 3:reason:one:string 4:messageExpression:omitEmpty:string
admissionregistration.v1.Variable 1:name:one:string 2:expression:one:string
admissionregistration.v1.WebhookClientConfig 3:url:one:string 1:service:one:admissionregistration.v1.ServiceReference 2:caBundle:omitEmpty:bytes
admissionregistration.v1alpha1.ApplyConfiguration 1:expression:omitEmpty:string
admissionregistration.v1alpha1.AuditAnnotation 1:key:one:string 2:valueExpression:one:string
admissionregistration.v1alpha1.ExpressionWarning 2:fieldRef:one:string 3:warning:one:string
admissionregistration.v1alpha1.JSONPatch 1:expression:omitEmpty:string
admissionregistration.v1alpha1.MatchCondition 1:name:one:string 2:expression:one:string
admissionregistration.v1alpha1.MatchResources 1:namespaceSelector:one:meta.v1.LabelSelector 2:objectSelector:one:meta.v1.LabelSelector 3:resourceRules:list:admissionregistration.v1alpha1.NamedRuleWithOperations 4:excludeResourceRules:list:admissionregistration.v1alpha1.NamedRuleWithOperations 7:matchPolicy:one:string
admissionregistration.v1alpha1.MutatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1alpha1.MutatingAdmissionPolicySpec
admissionregistration.v1alpha1.MutatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1alpha1.MutatingAdmissionPolicyBindingSpec
admissionregistration.v1alpha1.MutatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1alpha1.ParamRef 3:matchResources:one:admissionregistration.v1alpha1.MatchResources
admissionregistration.v1alpha1.MutatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1alpha1.ParamKind 2:matchConstraints:one:admissionregistration.v1alpha1.MatchResources 3:variables:list:admissionregistration.v1alpha1.Variable 4:mutations:list:admissionregistration.v1alpha1.Mutation 5:failurePolicy:one:string 6:matchConditions:list:admissionregistration.v1alpha1.MatchCondition 7:reinvocationPolicy:omitEmpty:string
admissionregistration.v1alpha1.Mutation 2:patchType:one:string 3:applyConfiguration:one:admissionregistration.v1alpha1.ApplyConfiguration 4:jsonPatch:one:admissionregistration.v1alpha1.JSONPatch
admissionregistration.v1alpha1.NamedRuleWithOperations 1:resourceNames:list:string 2:ruleWithOperations:inline:admissionregistration.v1.RuleWithOperations
admissionregistration.v1alpha1.ParamKind 1:apiVersion:omitEmpty:string 2:kind:omitEmpty:string
admissionregistration.v1alpha1.ParamRef 1:name:omitEmpty:string 2:namespace:omitEmpty:string 3:selector:one:meta.v1.LabelSelector 4:parameterNotFoundAction:one:string
admissionregistration.v1alpha1.TypeChecking 1:expressionWarnings:list:admissionregistration.v1alpha1.ExpressionWarning
admissionregistration.v1alpha1.ValidatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1alpha1.ValidatingAdmissionPolicySpec 3:status:omitEmpty:admissionregistration.v1alpha1.ValidatingAdmissionPolicyStatus
admissionregistration.v1alpha1.ValidatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1alpha1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.v1alpha1.ValidatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1alpha1.ParamRef 3:matchResources:one:admissionregistration.v1alpha1.MatchResources 4:validationActions:list:string
admissionregistration.v1alpha1.ValidatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1alpha1.ParamKind 2:matchConstraints:one:admissionregistration.v1alpha1.MatchResources 3:validations:list:admissionregistration.v1alpha1.Validation 4:failurePolicy:one:string 5:auditAnnotations:list:admissionregistration.v1alpha1.AuditAnnotation 6:matchConditions:list:admissionregistration.v1alpha1.MatchCondition 7:variables:list:admissionregistration.v1alpha1.Variable
admissionregistration.v1alpha1.ValidatingAdmissionPolicyStatus 1:observedGeneration:omitEmpty:int 2:typeChecking:one:admissionregistration.v1alpha1.TypeChecking 3:conditions:list:meta.v1.Condition
admissionregistration.v1alpha1.Validation 1:expression:one:string 2:message:omitEmpty:string 3:reason:one:string 4:messageExpression:omitEmpty:string
admissionregistration.v1alpha1.Variable 1:name:one:string 2:expression:one:string
admissionregistration.v1beta1.ApplyConfiguration 1:expression:omitEmpty:string
admissionregistration.v1beta1.AuditAnnotation 1:key:one:string 2:valueExpression:one:string
admissionregistration.v1beta1.ExpressionWarning 2:fieldRef:one:string 3:warning:one:string
admissionregistration.v1beta1.JSONPatch 1:expression:omitEmpty:string
admissionregistration.v1beta1.MatchCondition 1:name:one:string 2:expression:one:string
admissionregistration.v1beta1.MatchResources 1:namespaceSelector:one:meta.v1.LabelSelector 2:objectSelector:one:meta.v1.LabelSelector 3:resourceRules:list:admissionregistration.v1beta1.NamedRuleWithOperations 4:excludeResourceRules:list:admissionregistration.v1beta1.NamedRuleWithOperations 7:matchPolicy:one:string
admissionregistration.v1beta1.MutatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1beta1.MutatingAdmissionPolicySpec
admissionregistration.v1beta1.MutatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1beta1.MutatingAdmissionPolicyBindingSpec
admissionregistration.v1beta1.MutatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1beta1.ParamRef 3:matchResources:one:admissionregistration.v1beta1.MatchResources
admissionregistration.v1beta1.MutatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1beta1.ParamKind 2:matchConstraints:one:admissionregistration.v1beta1.MatchResources 3:variables:list:admissionregistration.v1beta1.Variable 4:mutations:list:admissionregistration.v1beta1.Mutation 5:failurePolicy:one:string 6:matchConditions:list:admissionregistration.v1beta1.MatchCondition 7:reinvocationPolicy:omitEmpty:string
admissionregistration.v1beta1.MutatingWebhook 1:name:one:string 2:clientConfig:one:admissionregistration.v1beta1.WebhookClientConfig 3:rules:list:admissionregistration.v1.RuleWithOperations 4:failurePolicy:one:string 9:matchPolicy:one:string 5:namespaceSelector:one:meta.v1.LabelSelector 11:objectSelector:one:meta.v1.LabelSelector 6:sideEffects:one:string 7:timeoutSeconds:one:int 8:admissionReviewVersions:list:string 10:reinvocationPolicy:one:string 12:matchConditions:list:admissionregistration.v1beta1.MatchCondition
admissionregistration.v1beta1.MutatingWebhookConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:webhooks:list:admissionregistration.v1beta1.MutatingWebhook
admissionregistration.v1beta1.Mutation 2:patchType:one:string 3:applyConfiguration:one:admissionregistration.v1beta1.ApplyConfiguration 4:jsonPatch:one:admissionregistration.v1beta1.JSONPatch
admissionregistration.v1beta1.NamedRuleWithOperations 1:resourceNames:list:string 2:ruleWithOperations:inline:admissionregistration.v1.RuleWithOperations
admissionregistration.v1beta1.ParamKind 1:apiVersion:omitEmpty:string 2:kind:omitEmpty:string
admissionregistration.v1beta1.ParamRef 1:name:omitEmpty:string 2:namespace:omitEmpty:string 3:selector:one:meta.v1.LabelSelector 4:parameterNotFoundAction:one:string
admissionregistration.v1beta1.ServiceReference 1:namespace:one:string 2:name:one:string 3:path:one:string 4:port:one:int
admissionregistration.v1beta1.TypeChecking 1:expressionWarnings:list:admissionregistration.v1beta1.ExpressionWarning
admissionregistration.v1beta1.ValidatingAdmissionPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1beta1.ValidatingAdmissionPolicySpec 3:status:omitEmpty:admissionregistration.v1beta1.ValidatingAdmissionPolicyStatus
admissionregistration.v1beta1.ValidatingAdmissionPolicyBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:admissionregistration.v1beta1.ValidatingAdmissionPolicyBindingSpec
admissionregistration.v1beta1.ValidatingAdmissionPolicyBindingSpec 1:policyName:omitEmpty:string 2:paramRef:one:admissionregistration.v1beta1.ParamRef 3:matchResources:one:admissionregistration.v1beta1.MatchResources 4:validationActions:list:string
admissionregistration.v1beta1.ValidatingAdmissionPolicySpec 1:paramKind:one:admissionregistration.v1beta1.ParamKind 2:matchConstraints:one:admissionregistration.v1beta1.MatchResources 3:validations:list:admissionregistration.v1beta1.Validation 4:failurePolicy:one:string 5:auditAnnotations:list:admissionregistration.v1beta1.AuditAnnotation 6:matchConditions:list:admissionregistration.v1beta1.MatchCondition 7:variables:list:admissionregistration.v1beta1.Variable
admissionregistration.v1beta1.ValidatingAdmissionPolicyStatus 1:observedGeneration:omitEmpty:int 2:typeChecking:one:admissionregistration.v1beta1.TypeChecking 3:conditions:list:meta.v1.Condition
admissionregistration.v1beta1.ValidatingWebhook 1:name:one:string 2:clientConfig:one:admissionregistration.v1beta1.WebhookClientConfig 3:rules:list:admissionregistration.v1.RuleWithOperations 4:failurePolicy:one:string 9:matchPolicy:one:string 5:namespaceSelector:one:meta.v1.LabelSelector 10:objectSelector:one:meta.v1.LabelSelector 6:sideEffects:one:string 7:timeoutSeconds:one:int 8:admissionReviewVersions:list:string 11:matchConditions:list:admissionregistration.v1beta1.MatchCondition
admissionregistration.v1beta1.ValidatingWebhookConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:webhooks:list:admissionregistration.v1beta1.ValidatingWebhook
admissionregistration.v1beta1.Validation 1:expression:one:string 2:message:omitEmpty:string 3:reason:one:string 4:messageExpression:omitEmpty:string
admissionregistration.v1beta1.Variable 1:name:one:string 2:expression:one:string
admissionregistration.v1beta1.WebhookClientConfig 3:url:one:string 1:service:one:admissionregistration.v1beta1.ServiceReference 2:caBundle:omitEmpty:bytes
apidiscovery.v2.APIGroupDiscovery 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:versions:list:apidiscovery.v2.APIVersionDiscovery
apidiscovery.v2.APIResourceDiscovery 1:resource:one:string 2:responseKind:one:meta.v1.GroupVersionKind 3:scope:one:string 4:singularResource:one:string 5:verbs:list:string 6:shortNames:list:string 7:categories:list:string 8:subresources:list:apidiscovery.v2.APISubresourceDiscovery
apidiscovery.v2.APISubresourceDiscovery 1:subresource:one:string 2:responseKind:one:meta.v1.GroupVersionKind 3:acceptedTypes:list:meta.v1.GroupVersionKind 4:verbs:list:string
apidiscovery.v2.APIVersionDiscovery 1:version:one:string 2:resources:list:apidiscovery.v2.APIResourceDiscovery 3:freshness:omitEmpty:string
apidiscovery.v2beta1.APIGroupDiscovery 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:versions:list:apidiscovery.v2beta1.APIVersionDiscovery
apidiscovery.v2beta1.APIResourceDiscovery 1:resource:one:string 2:responseKind:one:meta.v1.GroupVersionKind 3:scope:one:string 4:singularResource:one:string 5:verbs:list:string 6:shortNames:list:string 7:categories:list:string 8:subresources:list:apidiscovery.v2beta1.APISubresourceDiscovery
apidiscovery.v2beta1.APISubresourceDiscovery 1:subresource:one:string 2:responseKind:one:meta.v1.GroupVersionKind 3:acceptedTypes:list:meta.v1.GroupVersionKind 4:verbs:list:string
apidiscovery.v2beta1.APIVersionDiscovery 1:version:one:string 2:resources:list:apidiscovery.v2beta1.APIResourceDiscovery 3:freshness:omitEmpty:string
apiserverinternal.v1alpha1.ServerStorageVersion 1:apiServerID:omitEmpty:string 2:encodingVersion:omitEmpty:string 3:decodableVersions:list:string 4:servedVersions:list:string
apiserverinternal.v1alpha1.StorageVersion 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:apiserverinternal.v1alpha1.StorageVersionSpec 3:status:one:apiserverinternal.v1alpha1.StorageVersionStatus
apiserverinternal.v1alpha1.StorageVersionCondition 1:type:one:string 2:status:one:string 3:observedGeneration:omitEmpty:int 4:lastTransitionTime:omitEmpty:time 5:reason:one:string 6:message:omitEmpty:string
apiserverinternal.v1alpha1.StorageVersionSpec
apiserverinternal.v1alpha1.StorageVersionStatus 1:storageVersions:list:apiserverinternal.v1alpha1.ServerStorageVersion 2:commonEncodingVersion:one:string 3:conditions:list:apiserverinternal.v1alpha1.StorageVersionCondition
apps.v1.ControllerRevision 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:data:omitEmpty:wrapped 3:revision:one:int
apps.v1.DaemonSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1.DaemonSetSpec 3:status:omitEmpty:apps.v1.DaemonSetStatus
apps.v1.DaemonSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1.DaemonSetSpec 1:selector:one:meta.v1.LabelSelector 2:template:one:core.v1.PodTemplateSpec 3:updateStrategy:omitEmpty:apps.v1.DaemonSetUpdateStrategy 4:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int
apps.v1.DaemonSetStatus 1:currentNumberScheduled:one:int 2:numberMisscheduled:one:int 3:desiredNumberScheduled:one:int 4:numberReady:one:int 5:observedGeneration:omitEmpty:int 6:updatedNumberScheduled:omitEmpty:int 7:numberAvailable:omitEmpty:int 8:numberUnavailable:omitEmpty:int 9:collisionCount:one:int 10:conditions:list:apps.v1.DaemonSetCondition
apps.v1.DaemonSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1.RollingUpdateDaemonSet
apps.v1.Deployment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1.DeploymentSpec 3:status:omitEmpty:apps.v1.DeploymentStatus
apps.v1.DeploymentCondition 1:type:one:string 2:status:one:string 6:lastUpdateTime:omitEmpty:time 7:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1.DeploymentSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:strategy:omitEmpty:apps.v1.DeploymentStrategy 5:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int 7:paused:omitEmpty:bool 9:progressDeadlineSeconds:one:int
apps.v1.DeploymentStatus 1:observedGeneration:omitEmpty:int 2:replicas:omitEmpty:int 3:updatedReplicas:omitEmpty:int 7:readyReplicas:omitEmpty:int 4:availableReplicas:omitEmpty:int 5:unavailableReplicas:omitEmpty:int 9:terminatingReplicas:one:int 6:conditions:list:apps.v1.DeploymentCondition 8:collisionCount:one:int
apps.v1.DeploymentStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1.RollingUpdateDeployment
apps.v1.ReplicaSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1.ReplicaSetSpec 3:status:omitEmpty:apps.v1.ReplicaSetStatus
apps.v1.ReplicaSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1.ReplicaSetSpec 1:replicas:one:int 4:minReadySeconds:omitEmpty:int 2:selector:one:meta.v1.LabelSelector 3:template:omitEmpty:core.v1.PodTemplateSpec
apps.v1.ReplicaSetStatus 1:replicas:one:int 2:fullyLabeledReplicas:omitEmpty:int 4:readyReplicas:omitEmpty:int 5:availableReplicas:omitEmpty:int 7:terminatingReplicas:one:int 3:observedGeneration:omitEmpty:int 6:conditions:list:apps.v1.ReplicaSetCondition
apps.v1.RollingUpdateDaemonSet 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
apps.v1.RollingUpdateDeployment 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
apps.v1.RollingUpdateStatefulSetStrategy 1:partition:one:int 2:maxUnavailable:one:intOrString
apps.v1.StatefulSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1.StatefulSetSpec 3:status:omitEmpty:apps.v1.StatefulSetStatus
apps.v1.StatefulSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1.StatefulSetOrdinals 1:start:one:int
apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy 1:whenDeleted:omitEmpty:string 2:whenScaled:omitEmpty:string
apps.v1.StatefulSetSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:volumeClaimTemplates:list:core.v1.PersistentVolumeClaim 5:serviceName:one:string 6:podManagementPolicy:omitEmpty:string 7:updateStrategy:omitEmpty:apps.v1.StatefulSetUpdateStrategy 8:revisionHistoryLimit:one:int 9:minReadySeconds:omitEmpty:int 10:persistentVolumeClaimRetentionPolicy:one:apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy 11:ordinals:one:apps.v1.StatefulSetOrdinals
apps.v1.StatefulSetStatus 1:observedGeneration:omitEmpty:int 2:replicas:one:int 3:readyReplicas:omitEmpty:int 4:currentReplicas:omitEmpty:int 5:updatedReplicas:omitEmpty:int 6:currentRevision:omitEmpty:string 7:updateRevision:omitEmpty:string 9:collisionCount:one:int 10:conditions:list:apps.v1.StatefulSetCondition 11:availableReplicas:one:int
apps.v1.StatefulSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1.RollingUpdateStatefulSetStrategy
apps.v1beta1.ControllerRevision 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:data:omitEmpty:wrapped 3:revision:one:int
apps.v1beta1.Deployment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta1.DeploymentSpec 3:status:omitEmpty:apps.v1beta1.DeploymentStatus
apps.v1beta1.DeploymentCondition 1:type:one:string 2:status:one:string 6:lastUpdateTime:omitEmpty:time 7:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta1.DeploymentSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:strategy:omitEmpty:apps.v1beta1.DeploymentStrategy 5:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int 7:paused:omitEmpty:bool 8:rollbackTo:one:apps.v1beta1.RollbackConfig 9:progressDeadlineSeconds:one:int
apps.v1beta1.DeploymentStatus 1:observedGeneration:omitEmpty:int 2:replicas:omitEmpty:int 3:updatedReplicas:omitEmpty:int 7:readyReplicas:omitEmpty:int 4:availableReplicas:omitEmpty:int 5:unavailableReplicas:omitEmpty:int 9:terminatingReplicas:one:int 6:conditions:list:apps.v1beta1.DeploymentCondition 8:collisionCount:one:int
apps.v1beta1.DeploymentStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1beta1.RollingUpdateDeployment
apps.v1beta1.RollbackConfig 1:revision:omitEmpty:int
apps.v1beta1.RollingUpdateDeployment 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
apps.v1beta1.RollingUpdateStatefulSetStrategy 1:partition:one:int 2:maxUnavailable:one:intOrString
apps.v1beta1.Scale 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta1.ScaleSpec 3:status:omitEmpty:apps.v1beta1.ScaleStatus
apps.v1beta1.ScaleSpec 1:replicas:omitEmpty:int
apps.v1beta1.ScaleStatus 1:replicas:one:int 2:selector:map:string 3:targetSelector:omitEmpty:string
apps.v1beta1.StatefulSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta1.StatefulSetSpec 3:status:omitEmpty:apps.v1beta1.StatefulSetStatus
apps.v1beta1.StatefulSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta1.StatefulSetOrdinals 1:start:one:int
apps.v1beta1.StatefulSetPersistentVolumeClaimRetentionPolicy 1:whenDeleted:omitEmpty:string 2:whenScaled:omitEmpty:string
apps.v1beta1.StatefulSetSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:volumeClaimTemplates:list:core.v1.PersistentVolumeClaim 5:serviceName:one:string 6:podManagementPolicy:omitEmpty:string 7:updateStrategy:omitEmpty:apps.v1beta1.StatefulSetUpdateStrategy 8:revisionHistoryLimit:one:int 9:minReadySeconds:omitEmpty:int 10:persistentVolumeClaimRetentionPolicy:one:apps.v1beta1.StatefulSetPersistentVolumeClaimRetentionPolicy 11:ordinals:one:apps.v1beta1.StatefulSetOrdinals
apps.v1beta1.StatefulSetStatus 1:observedGeneration:one:int 2:replicas:one:int 3:readyReplicas:omitEmpty:int 4:currentReplicas:omitEmpty:int 5:updatedReplicas:omitEmpty:int 6:currentRevision:omitEmpty:string 7:updateRevision:omitEmpty:string 9:collisionCount:one:int 10:conditions:list:apps.v1beta1.StatefulSetCondition 11:availableReplicas:one:int
apps.v1beta1.StatefulSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1beta1.RollingUpdateStatefulSetStrategy
apps.v1beta2.ControllerRevision 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:data:omitEmpty:wrapped 3:revision:one:int
apps.v1beta2.DaemonSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta2.DaemonSetSpec 3:status:omitEmpty:apps.v1beta2.DaemonSetStatus
apps.v1beta2.DaemonSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta2.DaemonSetSpec 1:selector:one:meta.v1.LabelSelector 2:template:one:core.v1.PodTemplateSpec 3:updateStrategy:omitEmpty:apps.v1beta2.DaemonSetUpdateStrategy 4:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int
apps.v1beta2.DaemonSetStatus 1:currentNumberScheduled:one:int 2:numberMisscheduled:one:int 3:desiredNumberScheduled:one:int 4:numberReady:one:int 5:observedGeneration:omitEmpty:int 6:updatedNumberScheduled:omitEmpty:int 7:numberAvailable:omitEmpty:int 8:numberUnavailable:omitEmpty:int 9:collisionCount:one:int 10:conditions:list:apps.v1beta2.DaemonSetCondition
apps.v1beta2.DaemonSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1beta2.RollingUpdateDaemonSet
apps.v1beta2.Deployment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta2.DeploymentSpec 3:status:omitEmpty:apps.v1beta2.DeploymentStatus
apps.v1beta2.DeploymentCondition 1:type:one:string 2:status:one:string 6:lastUpdateTime:omitEmpty:time 7:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta2.DeploymentSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:strategy:omitEmpty:apps.v1beta2.DeploymentStrategy 5:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int 7:paused:omitEmpty:bool 9:progressDeadlineSeconds:one:int
apps.v1beta2.DeploymentStatus 1:observedGeneration:omitEmpty:int 2:replicas:omitEmpty:int 3:updatedReplicas:omitEmpty:int 7:readyReplicas:omitEmpty:int 4:availableReplicas:omitEmpty:int 5:unavailableReplicas:omitEmpty:int 9:terminatingReplicas:one:int 6:conditions:list:apps.v1beta2.DeploymentCondition 8:collisionCount:one:int
apps.v1beta2.DeploymentStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1beta2.RollingUpdateDeployment
apps.v1beta2.ReplicaSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta2.ReplicaSetSpec 3:status:omitEmpty:apps.v1beta2.ReplicaSetStatus
apps.v1beta2.ReplicaSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta2.ReplicaSetSpec 1:replicas:one:int 4:minReadySeconds:omitEmpty:int 2:selector:one:meta.v1.LabelSelector 3:template:omitEmpty:core.v1.PodTemplateSpec
apps.v1beta2.ReplicaSetStatus 1:replicas:one:int 2:fullyLabeledReplicas:omitEmpty:int 4:readyReplicas:omitEmpty:int 5:availableReplicas:omitEmpty:int 7:terminatingReplicas:one:int 3:observedGeneration:omitEmpty:int 6:conditions:list:apps.v1beta2.ReplicaSetCondition
apps.v1beta2.RollingUpdateDaemonSet 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
apps.v1beta2.RollingUpdateDeployment 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
apps.v1beta2.RollingUpdateStatefulSetStrategy 1:partition:one:int 2:maxUnavailable:one:intOrString
apps.v1beta2.Scale 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta2.ScaleSpec 3:status:omitEmpty:apps.v1beta2.ScaleStatus
apps.v1beta2.ScaleSpec 1:replicas:omitEmpty:int
apps.v1beta2.ScaleStatus 1:replicas:one:int 2:selector:map:string 3:targetSelector:omitEmpty:string
apps.v1beta2.StatefulSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:apps.v1beta2.StatefulSetSpec 3:status:omitEmpty:apps.v1beta2.StatefulSetStatus
apps.v1beta2.StatefulSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
apps.v1beta2.StatefulSetOrdinals 1:start:one:int
apps.v1beta2.StatefulSetPersistentVolumeClaimRetentionPolicy 1:whenDeleted:omitEmpty:string 2:whenScaled:omitEmpty:string
apps.v1beta2.StatefulSetSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:volumeClaimTemplates:list:core.v1.PersistentVolumeClaim 5:serviceName:one:string 6:podManagementPolicy:omitEmpty:string 7:updateStrategy:omitEmpty:apps.v1beta2.StatefulSetUpdateStrategy 8:revisionHistoryLimit:one:int 9:minReadySeconds:omitEmpty:int 10:persistentVolumeClaimRetentionPolicy:one:apps.v1beta2.StatefulSetPersistentVolumeClaimRetentionPolicy 11:ordinals:one:apps.v1beta2.StatefulSetOrdinals
apps.v1beta2.StatefulSetStatus 1:observedGeneration:omitEmpty:int 2:replicas:one:int 3:readyReplicas:omitEmpty:int 4:currentReplicas:omitEmpty:int 5:updatedReplicas:omitEmpty:int 6:currentRevision:omitEmpty:string 7:updateRevision:omitEmpty:string 9:collisionCount:one:int 10:conditions:list:apps.v1beta2.StatefulSetCondition 11:availableReplicas:one:int
apps.v1beta2.StatefulSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:apps.v1beta2.RollingUpdateStatefulSetStrategy
authentication.v1.BoundObjectReference 1:kind:omitEmpty:string 2:apiVersion:omitEmpty:string 3:name:omitEmpty:string 4:uid:omitEmpty:string
authentication.v1.SelfSubjectReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:status:omitEmpty:authentication.v1.SelfSubjectReviewStatus
authentication.v1.SelfSubjectReviewStatus 1:userInfo:omitEmpty:authentication.v1.UserInfo
authentication.v1.TokenRequest 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authentication.v1.TokenRequestSpec 3:status:omitEmpty:authentication.v1.TokenRequestStatus
authentication.v1.TokenRequestSpec 1:audiences:list:string 4:expirationSeconds:one:int 3:boundObjectRef:one:authentication.v1.BoundObjectReference
authentication.v1.TokenRequestStatus 1:token:one:string 2:expirationTimestamp:one:time
authentication.v1.TokenReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authentication.v1.TokenReviewSpec 3:status:omitEmpty:authentication.v1.TokenReviewStatus
authentication.v1.TokenReviewSpec 1:token:omitEmpty:string 2:audiences:list:string
authentication.v1.TokenReviewStatus 1:authenticated:omitEmpty:bool 2:user:omitEmpty:authentication.v1.UserInfo 4:audiences:list:string 3:error:omitEmpty:string
authentication.v1.UserInfo 1:username:omitEmpty:string 2:uid:omitEmpty:string 3:groups:list:string 4:extra:map:strings
authentication.v1alpha1.SelfSubjectReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:status:omitEmpty:authentication.v1alpha1.SelfSubjectReviewStatus
authentication.v1alpha1.SelfSubjectReviewStatus 1:userInfo:omitEmpty:authentication.v1.UserInfo
authentication.v1beta1.SelfSubjectReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:status:omitEmpty:authentication.v1beta1.SelfSubjectReviewStatus
authentication.v1beta1.SelfSubjectReviewStatus 1:userInfo:omitEmpty:authentication.v1.UserInfo
authentication.v1beta1.TokenReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authentication.v1beta1.TokenReviewSpec 3:status:omitEmpty:authentication.v1beta1.TokenReviewStatus
authentication.v1beta1.TokenReviewSpec 1:token:omitEmpty:string 2:audiences:list:string
authentication.v1beta1.TokenReviewStatus 1:authenticated:omitEmpty:bool 2:user:omitEmpty:authentication.v1beta1.UserInfo 4:audiences:list:string 3:error:omitEmpty:string
authentication.v1beta1.UserInfo 1:username:omitEmpty:string 2:uid:omitEmpty:string 3:groups:list:string 4:extra:map:strings
authorization.v1.FieldSelectorAttributes 1:rawSelector:omitEmpty:string 2:requirements:list:meta.v1.FieldSelectorRequirement
authorization.v1.LabelSelectorAttributes 1:rawSelector:omitEmpty:string 2:requirements:list:meta.v1.LabelSelectorRequirement
authorization.v1.LocalSubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1.SubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1.SubjectAccessReviewStatus
authorization.v1.NonResourceAttributes 1:path:omitEmpty:string 2:verb:omitEmpty:string
authorization.v1.NonResourceRule 1:verbs:list:string 2:nonResourceURLs:list:string
authorization.v1.ResourceAttributes 1:namespace:omitEmpty:string 2:verb:omitEmpty:string 3:group:omitEmpty:string 4:version:omitEmpty:string 5:resource:omitEmpty:string 6:subresource:omitEmpty:string 7:name:omitEmpty:string 8:fieldSelector:one:authorization.v1.FieldSelectorAttributes 9:labelSelector:one:authorization.v1.LabelSelectorAttributes
authorization.v1.ResourceRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:resourceNames:list:string
authorization.v1.SelfSubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1.SelfSubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1.SubjectAccessReviewStatus
authorization.v1.SelfSubjectAccessReviewSpec 1:resourceAttributes:one:authorization.v1.ResourceAttributes 2:nonResourceAttributes:one:authorization.v1.NonResourceAttributes
authorization.v1.SelfSubjectRulesReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1.SelfSubjectRulesReviewSpec 3:status:omitEmpty:authorization.v1.SubjectRulesReviewStatus
authorization.v1.SelfSubjectRulesReviewSpec 1:namespace:omitEmpty:string
authorization.v1.SubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1.SubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1.SubjectAccessReviewStatus
authorization.v1.SubjectAccessReviewSpec 1:resourceAttributes:one:authorization.v1.ResourceAttributes 2:nonResourceAttributes:one:authorization.v1.NonResourceAttributes 3:user:omitEmpty:string 4:groups:list:string 5:extra:map:strings 6:uid:omitEmpty:string
authorization.v1.SubjectAccessReviewStatus 1:allowed:one:bool 4:denied:omitEmpty:bool 2:reason:omitEmpty:string 3:evaluationError:omitEmpty:string
authorization.v1.SubjectRulesReviewStatus 1:resourceRules:list:authorization.v1.ResourceRule 2:nonResourceRules:list:authorization.v1.NonResourceRule 3:incomplete:one:bool 4:evaluationError:omitEmpty:string
authorization.v1beta1.LocalSubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1beta1.SubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1beta1.SubjectAccessReviewStatus
authorization.v1beta1.NonResourceAttributes 1:path:omitEmpty:string 2:verb:omitEmpty:string
authorization.v1beta1.NonResourceRule 1:verbs:list:string 2:nonResourceURLs:list:string
authorization.v1beta1.ResourceAttributes 1:namespace:omitEmpty:string 2:verb:omitEmpty:string 3:group:omitEmpty:string 4:version:omitEmpty:string 5:resource:omitEmpty:string 6:subresource:omitEmpty:string 7:name:omitEmpty:string 8:fieldSelector:one:authorization.v1.FieldSelectorAttributes 9:labelSelector:one:authorization.v1.LabelSelectorAttributes
authorization.v1beta1.ResourceRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:resourceNames:list:string
authorization.v1beta1.SelfSubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1beta1.SelfSubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1beta1.SubjectAccessReviewStatus
authorization.v1beta1.SelfSubjectAccessReviewSpec 1:resourceAttributes:one:authorization.v1beta1.ResourceAttributes 2:nonResourceAttributes:one:authorization.v1beta1.NonResourceAttributes
authorization.v1beta1.SelfSubjectRulesReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1beta1.SelfSubjectRulesReviewSpec 3:status:omitEmpty:authorization.v1beta1.SubjectRulesReviewStatus
authorization.v1beta1.SelfSubjectRulesReviewSpec 1:namespace:omitEmpty:string
authorization.v1beta1.SubjectAccessReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:authorization.v1beta1.SubjectAccessReviewSpec 3:status:omitEmpty:authorization.v1beta1.SubjectAccessReviewStatus
authorization.v1beta1.SubjectAccessReviewSpec 1:resourceAttributes:one:authorization.v1beta1.ResourceAttributes 2:nonResourceAttributes:one:authorization.v1beta1.NonResourceAttributes 3:user:omitEmpty:string 4:group:list:string 5:extra:map:strings 6:uid:omitEmpty:string
authorization.v1beta1.SubjectAccessReviewStatus 1:allowed:one:bool 4:denied:omitEmpty:bool 2:reason:omitEmpty:string 3:evaluationError:omitEmpty:string
authorization.v1beta1.SubjectRulesReviewStatus 1:resourceRules:list:authorization.v1beta1.ResourceRule 2:nonResourceRules:list:authorization.v1beta1.NonResourceRule 3:incomplete:one:bool 4:evaluationError:omitEmpty:string
autoscaling.v1.CrossVersionObjectReference 1:kind:one:string 2:name:one:string 3:apiVersion:omitEmpty:string
autoscaling.v1.HorizontalPodAutoscaler 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:autoscaling.v1.HorizontalPodAutoscalerSpec 3:status:omitEmpty:autoscaling.v1.HorizontalPodAutoscalerStatus
autoscaling.v1.HorizontalPodAutoscalerSpec 1:scaleTargetRef:one:autoscaling.v1.CrossVersionObjectReference 2:minReplicas:one:int 3:maxReplicas:one:int 4:targetCPUUtilizationPercentage:one:int
autoscaling.v1.HorizontalPodAutoscalerStatus 1:observedGeneration:one:int 2:lastScaleTime:one:time 3:currentReplicas:one:int 4:desiredReplicas:one:int 5:currentCPUUtilizationPercentage:one:int
autoscaling.v1.Scale 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:autoscaling.v1.ScaleSpec 3:status:omitEmpty:autoscaling.v1.ScaleStatus
autoscaling.v1.ScaleSpec 1:replicas:omitEmpty:int
autoscaling.v1.ScaleStatus 1:replicas:one:int 2:selector:omitEmpty:string
autoscaling.v2.ContainerResourceMetricSource 1:name:one:string 2:target:one:autoscaling.v2.MetricTarget 3:container:one:string
autoscaling.v2.ContainerResourceMetricStatus 1:name:one:string 2:current:one:autoscaling.v2.MetricValueStatus 3:container:one:string
autoscaling.v2.CrossVersionObjectReference 1:kind:one:string 2:name:one:string 3:apiVersion:omitEmpty:string
autoscaling.v2.ExternalMetricSource 1:metric:one:autoscaling.v2.MetricIdentifier 2:target:one:autoscaling.v2.MetricTarget
autoscaling.v2.ExternalMetricStatus 1:metric:one:autoscaling.v2.MetricIdentifier 2:current:one:autoscaling.v2.MetricValueStatus
autoscaling.v2.HPAScalingPolicy 1:type:one:string 2:value:one:int 3:periodSeconds:one:int
autoscaling.v2.HPAScalingRules 3:stabilizationWindowSeconds:one:int 1:selectPolicy:one:string 2:policies:list:autoscaling.v2.HPAScalingPolicy 4:tolerance:one:wrapped
autoscaling.v2.HorizontalPodAutoscaler 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:autoscaling.v2.HorizontalPodAutoscalerSpec 3:status:omitEmpty:autoscaling.v2.HorizontalPodAutoscalerStatus
autoscaling.v2.HorizontalPodAutoscalerBehavior 1:scaleUp:one:autoscaling.v2.HPAScalingRules 2:scaleDown:one:autoscaling.v2.HPAScalingRules
autoscaling.v2.HorizontalPodAutoscalerCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
autoscaling.v2.HorizontalPodAutoscalerSpec 1:scaleTargetRef:one:autoscaling.v2.CrossVersionObjectReference 2:minReplicas:one:int 3:maxReplicas:one:int 4:metrics:list:autoscaling.v2.MetricSpec 5:behavior:one:autoscaling.v2.HorizontalPodAutoscalerBehavior
autoscaling.v2.HorizontalPodAutoscalerStatus 1:observedGeneration:one:int 2:lastScaleTime:one:time 3:currentReplicas:omitEmpty:int 4:desiredReplicas:one:int 5:currentMetrics:list:autoscaling.v2.MetricStatus 6:conditions:list:autoscaling.v2.HorizontalPodAutoscalerCondition
autoscaling.v2.MetricIdentifier 1:name:one:string 2:selector:one:meta.v1.LabelSelector
autoscaling.v2.MetricSpec 1:type:one:string 2:object:one:autoscaling.v2.ObjectMetricSource 3:pods:one:autoscaling.v2.PodsMetricSource 4:resource:one:autoscaling.v2.ResourceMetricSource 7:containerResource:one:autoscaling.v2.ContainerResourceMetricSource 5:external:one:autoscaling.v2.ExternalMetricSource
autoscaling.v2.MetricStatus 1:type:one:string 2:object:one:autoscaling.v2.ObjectMetricStatus 3:pods:one:autoscaling.v2.PodsMetricStatus 4:resource:one:autoscaling.v2.ResourceMetricStatus 7:containerResource:one:autoscaling.v2.ContainerResourceMetricStatus 5:external:one:autoscaling.v2.ExternalMetricStatus
autoscaling.v2.MetricTarget 1:type:one:string 2:value:one:wrapped 3:averageValue:one:wrapped 4:averageUtilization:one:int
autoscaling.v2.MetricValueStatus 1:value:one:wrapped 2:averageValue:one:wrapped 3:averageUtilization:one:int
autoscaling.v2.ObjectMetricSource 1:describedObject:one:autoscaling.v2.CrossVersionObjectReference 2:target:one:autoscaling.v2.MetricTarget 3:metric:one:autoscaling.v2.MetricIdentifier
autoscaling.v2.ObjectMetricStatus 1:metric:one:autoscaling.v2.MetricIdentifier 2:current:one:autoscaling.v2.MetricValueStatus 3:describedObject:one:autoscaling.v2.CrossVersionObjectReference
autoscaling.v2.PodsMetricSource 1:metric:one:autoscaling.v2.MetricIdentifier 2:target:one:autoscaling.v2.MetricTarget
autoscaling.v2.PodsMetricStatus 1:metric:one:autoscaling.v2.MetricIdentifier 2:current:one:autoscaling.v2.MetricValueStatus
autoscaling.v2.ResourceMetricSource 1:name:one:string 2:target:one:autoscaling.v2.MetricTarget
autoscaling.v2.ResourceMetricStatus 1:name:one:string 2:current:one:autoscaling.v2.MetricValueStatus
batch.v1.CronJob 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:batch.v1.CronJobSpec 3:status:omitEmpty:batch.v1.CronJobStatus
batch.v1.CronJobSpec 1:schedule:one:string 8:timeZone:one:string 2:startingDeadlineSeconds:one:int 3:concurrencyPolicy:omitEmpty:string 4:suspend:one:bool 5:jobTemplate:one:batch.v1.JobTemplateSpec 6:successfulJobsHistoryLimit:one:int 7:failedJobsHistoryLimit:one:int
batch.v1.CronJobStatus 1:active:list:core.v1.ObjectReference 4:lastScheduleTime:one:time 5:lastSuccessfulTime:one:time
batch.v1.Job 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:batch.v1.JobSpec 3:status:omitEmpty:batch.v1.JobStatus
batch.v1.JobCondition 1:type:one:string 2:status:one:string 3:lastProbeTime:omitEmpty:time 4:lastTransitionTime:omitEmpty:time 5:reason:omitEmpty:string 6:message:omitEmpty:string
batch.v1.JobSpec 1:parallelism:one:int 2:completions:one:int 3:activeDeadlineSeconds:one:int 11:podFailurePolicy:one:batch.v1.PodFailurePolicy 16:successPolicy:one:batch.v1.SuccessPolicy 7:backoffLimit:one:int 12:backoffLimitPerIndex:one:int 13:maxFailedIndexes:one:int 4:selector:one:meta.v1.LabelSelector 5:manualSelector:one:bool 6:template:one:core.v1.PodTemplateSpec 8:ttlSecondsAfterFinished:one:int 9:completionMode:one:string 10:suspend:one:bool 14:podReplacementPolicy:one:string 15:managedBy:one:string
batch.v1.JobStatus 1:conditions:list:batch.v1.JobCondition 2:startTime:one:time 3:completionTime:one:time 4:active:omitEmpty:int 5:succeeded:omitEmpty:int 6:failed:omitEmpty:int 11:terminating:one:int 7:completedIndexes:omitEmpty:string 10:failedIndexes:one:string 8:uncountedTerminatedPods:one:batch.v1.UncountedTerminatedPods 9:ready:one:int
batch.v1.JobTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:batch.v1.JobSpec
batch.v1.PodFailurePolicy 1:rules:list:batch.v1.PodFailurePolicyRule
batch.v1.PodFailurePolicyOnExitCodesRequirement 1:containerName:one:string 2:operator:one:string 3:values:list:int
batch.v1.PodFailurePolicyOnPodConditionsPattern 1:type:one:string 2:status:one:string
batch.v1.PodFailurePolicyRule 1:action:one:string 2:onExitCodes:one:batch.v1.PodFailurePolicyOnExitCodesRequirement 3:onPodConditions:list:batch.v1.PodFailurePolicyOnPodConditionsPattern
batch.v1.SuccessPolicy 1:rules:list:batch.v1.SuccessPolicyRule
batch.v1.SuccessPolicyRule 1:succeededIndexes:one:string 2:succeededCount:one:int
batch.v1.UncountedTerminatedPods 1:succeeded:list:string 2:failed:list:string
batch.v1beta1.CronJob 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:batch.v1beta1.CronJobSpec 3:status:omitEmpty:batch.v1beta1.CronJobStatus
batch.v1beta1.CronJobSpec 1:schedule:one:string 8:timeZone:one:string 2:startingDeadlineSeconds:one:int 3:concurrencyPolicy:omitEmpty:string 4:suspend:one:bool 5:jobTemplate:one:batch.v1beta1.JobTemplateSpec 6:successfulJobsHistoryLimit:one:int 7:failedJobsHistoryLimit:one:int
batch.v1beta1.CronJobStatus 1:active:list:core.v1.ObjectReference 4:lastScheduleTime:one:time 5:lastSuccessfulTime:one:time
batch.v1beta1.JobTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:batch.v1.JobSpec
certificates.v1.CertificateSigningRequest 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:certificates.v1.CertificateSigningRequestSpec 3:status:omitEmpty:certificates.v1.CertificateSigningRequestStatus
certificates.v1.CertificateSigningRequestCondition 1:type:one:string 6:status:one:string 2:reason:omitEmpty:string 3:message:omitEmpty:string 4:lastUpdateTime:omitEmpty:time 5:lastTransitionTime:omitEmpty:time
certificates.v1.CertificateSigningRequestSpec 1:request:one:bytes 7:signerName:one:string 8:expirationSeconds:one:int 5:usages:list:string 2:username:omitEmpty:string 3:uid:omitEmpty:string 4:groups:list:string 6:extra:map:strings
certificates.v1.CertificateSigningRequestStatus 1:conditions:list:certificates.v1.CertificateSigningRequestCondition 2:certificate:omitEmpty:bytes
certificates.v1alpha1.ClusterTrustBundle 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:certificates.v1alpha1.ClusterTrustBundleSpec
certificates.v1alpha1.ClusterTrustBundleSpec 1:signerName:omitEmpty:string 2:trustBundle:one:string
certificates.v1beta1.CertificateSigningRequest 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:certificates.v1beta1.CertificateSigningRequestSpec 3:status:omitEmpty:certificates.v1beta1.CertificateSigningRequestStatus
certificates.v1beta1.CertificateSigningRequestCondition 1:type:one:string 6:status:one:string 2:reason:omitEmpty:string 3:message:omitEmpty:string 4:lastUpdateTime:omitEmpty:time 5:lastTransitionTime:omitEmpty:time
certificates.v1beta1.CertificateSigningRequestSpec 1:request:one:bytes 7:signerName:one:string 8:expirationSeconds:one:int 5:usages:list:string 2:username:omitEmpty:string 3:uid:omitEmpty:string 4:groups:list:string 6:extra:map:strings
certificates.v1beta1.CertificateSigningRequestStatus 1:conditions:list:certificates.v1beta1.CertificateSigningRequestCondition 2:certificate:omitEmpty:bytes
certificates.v1beta1.ClusterTrustBundle 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:certificates.v1beta1.ClusterTrustBundleSpec
certificates.v1beta1.ClusterTrustBundleSpec 1:signerName:omitEmpty:string 2:trustBundle:one:string
certificates.v1beta1.PodCertificateRequest 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:certificates.v1beta1.PodCertificateRequestSpec 3:status:omitEmpty:certificates.v1beta1.PodCertificateRequestStatus
certificates.v1beta1.PodCertificateRequestSpec 1:signerName:one:string 2:podName:one:string 3:podUID:one:string 4:serviceAccountName:one:string 5:serviceAccountUID:one:string 6:nodeName:one:string 7:nodeUID:one:string 8:maxExpirationSeconds:one:int 9:pkixPublicKey:one:bytes 10:proofOfPossession:one:bytes 12:stubPKCS10Request:one:bytes 11:unverifiedUserAnnotations:map:string
certificates.v1beta1.PodCertificateRequestStatus 1:conditions:list:meta.v1.Condition 2:certificateChain:omitEmpty:string 4:notBefore:one:time 5:beginRefreshAt:one:time 6:notAfter:one:time
coordination.v1.Lease 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:coordination.v1.LeaseSpec
coordination.v1.LeaseSpec 1:holderIdentity:one:string 2:leaseDurationSeconds:one:int 3:acquireTime:one:microTime 4:renewTime:one:microTime 5:leaseTransitions:one:int 6:strategy:one:string 7:preferredHolder:one:string
coordination.v1alpha2.LeaseCandidate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:coordination.v1alpha2.LeaseCandidateSpec
coordination.v1alpha2.LeaseCandidateSpec 1:leaseName:one:string 2:pingTime:one:microTime 3:renewTime:one:microTime 4:binaryVersion:one:string 5:emulationVersion:omitEmpty:string 6:strategy:omitEmpty:string
coordination.v1beta1.Lease 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:coordination.v1beta1.LeaseSpec
coordination.v1beta1.LeaseCandidate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:coordination.v1beta1.LeaseCandidateSpec
coordination.v1beta1.LeaseCandidateSpec 1:leaseName:one:string 2:pingTime:one:microTime 3:renewTime:one:microTime 4:binaryVersion:one:string 5:emulationVersion:omitEmpty:string 6:strategy:omitEmpty:string
coordination.v1beta1.LeaseSpec 1:holderIdentity:one:string 2:leaseDurationSeconds:one:int 3:acquireTime:one:microTime 4:renewTime:one:microTime 5:leaseTransitions:one:int 6:strategy:one:string 7:preferredHolder:one:string
core.v1.AWSElasticBlockStoreVolumeSource 1:volumeID:one:string 2:fsType:omitEmpty:string 3:partition:omitEmpty:int 4:readOnly:omitEmpty:bool
core.v1.Affinity 1:nodeAffinity:one:core.v1.NodeAffinity 2:podAffinity:one:core.v1.PodAffinity 3:podAntiAffinity:one:core.v1.PodAntiAffinity
core.v1.AppArmorProfile 1:type:one:string 2:localhostProfile:one:string
core.v1.AttachedVolume 1:name:one:string 2:devicePath:one:string
core.v1.AzureDiskVolumeSource 1:diskName:one:string 2:diskURI:one:string 3:cachingMode:one:string 4:fsType:one:string 5:readOnly:one:bool 6:kind:one:string
core.v1.AzureFilePersistentVolumeSource 1:secretName:one:string 2:shareName:one:string 3:readOnly:omitEmpty:bool 4:secretNamespace:one:string
core.v1.AzureFileVolumeSource 1:secretName:one:string 2:shareName:one:string 3:readOnly:omitEmpty:bool
core.v1.Binding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:target:one:core.v1.ObjectReference
core.v1.CSIPersistentVolumeSource 1:driver:one:string 2:volumeHandle:one:string 3:readOnly:omitEmpty:bool 4:fsType:omitEmpty:string 5:volumeAttributes:map:string 6:controllerPublishSecretRef:one:core.v1.SecretReference 7:nodeStageSecretRef:one:core.v1.SecretReference 8:nodePublishSecretRef:one:core.v1.SecretReference 9:controllerExpandSecretRef:one:core.v1.SecretReference 10:nodeExpandSecretRef:one:core.v1.SecretReference
core.v1.CSIVolumeSource 1:driver:one:string 2:readOnly:one:bool 3:fsType:one:string 4:volumeAttributes:map:string 5:nodePublishSecretRef:one:core.v1.LocalObjectReference
core.v1.Capabilities 1:add:list:string 2:drop:list:string
core.v1.CephFSPersistentVolumeSource 1:monitors:list:string 2:path:omitEmpty:string 3:user:omitEmpty:string 4:secretFile:omitEmpty:string 5:secretRef:one:core.v1.SecretReference 6:readOnly:omitEmpty:bool
core.v1.CephFSVolumeSource 1:monitors:list:string 2:path:omitEmpty:string 3:user:omitEmpty:string 4:secretFile:omitEmpty:string 5:secretRef:one:core.v1.LocalObjectReference 6:readOnly:omitEmpty:bool
core.v1.CinderPersistentVolumeSource 1:volumeID:one:string 2:fsType:omitEmpty:string 3:readOnly:omitEmpty:bool 4:secretRef:one:core.v1.SecretReference
core.v1.CinderVolumeSource 1:volumeID:one:string 2:fsType:omitEmpty:string 3:readOnly:omitEmpty:bool 4:secretRef:one:core.v1.LocalObjectReference
core.v1.ClientIPConfig 1:timeoutSeconds:one:int
core.v1.ClusterTrustBundleProjection 1:name:one:string 2:signerName:one:string 3:labelSelector:one:meta.v1.LabelSelector 5:optional:one:bool 4:path:one:string
core.v1.ComponentCondition 1:type:one:string 2:status:one:string 3:message:omitEmpty:string 4:error:omitEmpty:string
core.v1.ComponentStatus 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:conditions:list:core.v1.ComponentCondition
core.v1.ConfigMap 1:metadata:omitEmpty:meta.v1.ObjectMeta 4:immutable:one:bool 2:data:map:string 3:binaryData:map:bytes
core.v1.ConfigMapEnvSource 1:localObjectReference:inline:core.v1.LocalObjectReference 2:optional:one:bool
core.v1.ConfigMapKeySelector 1:localObjectReference:inline:core.v1.LocalObjectReference 2:key:one:string 3:optional:one:bool
core.v1.ConfigMapNodeConfigSource 1:namespace:one:string 2:name:one:string 3:uid:omitEmpty:string 4:resourceVersion:omitEmpty:string 5:kubeletConfigKey:one:string
core.v1.ConfigMapProjection 1:localObjectReference:inline:core.v1.LocalObjectReference 2:items:list:core.v1.KeyToPath 4:optional:one:bool
core.v1.ConfigMapVolumeSource 1:localObjectReference:inline:core.v1.LocalObjectReference 2:items:list:core.v1.KeyToPath 3:defaultMode:one:int 4:optional:one:bool
core.v1.Container 1:name:one:string 2:image:omitEmpty:string 3:command:list:string 4:args:list:string 5:workingDir:omitEmpty:string 6:ports:list:core.v1.ContainerPort 19:envFrom:list:core.v1.EnvFromSource 7:env:list:core.v1.EnvVar 8:resources:omitEmpty:core.v1.ResourceRequirements 23:resizePolicy:list:core.v1.ContainerResizePolicy 24:restartPolicy:one:string 25:restartPolicyRules:list:core.v1.ContainerRestartRule 9:volumeMounts:list:core.v1.VolumeMount 21:volumeDevices:list:core.v1.VolumeDevice 10:livenessProbe:one:core.v1.Probe 11:readinessProbe:one:core.v1.Probe 22:startupProbe:one:core.v1.Probe 12:lifecycle:one:core.v1.Lifecycle 13:terminationMessagePath:omitEmpty:string 20:terminationMessagePolicy:omitEmpty:string 14:imagePullPolicy:omitEmpty:string 15:securityContext:one:core.v1.SecurityContext 16:stdin:omitEmpty:bool 17:stdinOnce:omitEmpty:bool 18:tty:omitEmpty:bool
core.v1.ContainerExtendedResourceRequest 1:containerName:one:string 2:resourceName:one:string 3:requestName:one:string
core.v1.ContainerImage 1:names:list:string 2:sizeBytes:omitEmpty:int
core.v1.ContainerPort 1:name:omitEmpty:string 2:hostPort:omitEmpty:int 3:containerPort:one:int 4:protocol:omitEmpty:string 5:hostIP:omitEmpty:string
core.v1.ContainerResizePolicy 1:resourceName:one:string 2:restartPolicy:one:string
core.v1.ContainerRestartRule 1:action:omitEmpty:string 2:exitCodes:one:core.v1.ContainerRestartRuleOnExitCodes
core.v1.ContainerRestartRuleOnExitCodes 1:operator:omitEmpty:string 2:values:list:int
core.v1.ContainerState 1:waiting:one:core.v1.ContainerStateWaiting 2:running:one:core.v1.ContainerStateRunning 3:terminated:one:core.v1.ContainerStateTerminated
core.v1.ContainerStateRunning 1:startedAt:omitEmpty:time
core.v1.ContainerStateTerminated 1:exitCode:one:int 2:signal:omitEmpty:int 3:reason:omitEmpty:string 4:message:omitEmpty:string 5:startedAt:omitEmpty:time 6:finishedAt:omitEmpty:time 7:containerID:omitEmpty:string
core.v1.ContainerStateWaiting 1:reason:omitEmpty:string 2:message:omitEmpty:string
core.v1.ContainerStatus 1:name:one:string 2:state:omitEmpty:core.v1.ContainerState 3:lastState:omitEmpty:core.v1.ContainerState 4:ready:one:bool 5:restartCount:one:int 6:image:one:string 7:imageID:one:string 8:containerID:omitEmpty:string 9:started:one:bool 10:allocatedResources:map:wrapped 11:resources:one:core.v1.ResourceRequirements 12:volumeMounts:list:core.v1.VolumeMountStatus 13:user:one:core.v1.ContainerUser 14:allocatedResourcesStatus:list:core.v1.ResourceStatus 15:stopSignal:one:string
core.v1.ContainerUser 1:linux:one:core.v1.LinuxContainerUser
core.v1.DaemonEndpoint 1:Port:one:int
core.v1.DownwardAPIProjection 1:items:list:core.v1.DownwardAPIVolumeFile
core.v1.DownwardAPIVolumeFile 1:path:one:string 2:fieldRef:one:core.v1.ObjectFieldSelector 3:resourceFieldRef:one:core.v1.ResourceFieldSelector 4:mode:one:int
core.v1.DownwardAPIVolumeSource 1:items:list:core.v1.DownwardAPIVolumeFile 2:defaultMode:one:int
core.v1.EmptyDirVolumeSource 1:medium:omitEmpty:string 2:sizeLimit:one:wrapped
core.v1.EndpointAddress 1:ip:one:string 3:hostname:omitEmpty:string 4:nodeName:one:string 2:targetRef:one:core.v1.ObjectReference
core.v1.EndpointPort 1:name:omitEmpty:string 2:port:one:int 3:protocol:omitEmpty:string 4:appProtocol:one:string
core.v1.EndpointSubset 1:addresses:list:core.v1.EndpointAddress 2:notReadyAddresses:list:core.v1.EndpointAddress 3:ports:list:core.v1.EndpointPort
core.v1.Endpoints 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subsets:list:core.v1.EndpointSubset
core.v1.EnvFromSource 1:prefix:omitEmpty:string 2:configMapRef:one:core.v1.ConfigMapEnvSource 3:secretRef:one:core.v1.SecretEnvSource
core.v1.EnvVar 1:name:one:string 2:value:omitEmpty:string 3:valueFrom:one:core.v1.EnvVarSource
core.v1.EnvVarSource 1:fieldRef:one:core.v1.ObjectFieldSelector 2:resourceFieldRef:one:core.v1.ResourceFieldSelector 3:configMapKeyRef:one:core.v1.ConfigMapKeySelector 4:secretKeyRef:one:core.v1.SecretKeySelector 5:fileKeyRef:one:core.v1.FileKeySelector
core.v1.EphemeralContainer 1:ephemeralContainerCommon:inline:core.v1.EphemeralContainerCommon 2:targetContainerName:omitEmpty:string
core.v1.EphemeralContainerCommon 1:name:one:string 2:image:omitEmpty:string 3:command:list:string 4:args:list:string 5:workingDir:omitEmpty:string 6:ports:list:core.v1.ContainerPort 19:envFrom:list:core.v1.EnvFromSource 7:env:list:core.v1.EnvVar 8:resources:omitEmpty:core.v1.ResourceRequirements 23:resizePolicy:list:core.v1.ContainerResizePolicy 24:restartPolicy:one:string 25:restartPolicyRules:list:core.v1.ContainerRestartRule 9:volumeMounts:list:core.v1.VolumeMount 21:volumeDevices:list:core.v1.VolumeDevice 10:livenessProbe:one:core.v1.Probe 11:readinessProbe:one:core.v1.Probe 22:startupProbe:one:core.v1.Probe 12:lifecycle:one:core.v1.Lifecycle 13:terminationMessagePath:omitEmpty:string 20:terminationMessagePolicy:omitEmpty:string 14:imagePullPolicy:omitEmpty:string 15:securityContext:one:core.v1.SecurityContext 16:stdin:omitEmpty:bool 17:stdinOnce:omitEmpty:bool 18:tty:omitEmpty:bool
core.v1.EphemeralVolumeSource 1:volumeClaimTemplate:one:core.v1.PersistentVolumeClaimTemplate
core.v1.Event 1:metadata:one:meta.v1.ObjectMeta 2:involvedObject:one:core.v1.ObjectReference 3:reason:omitEmpty:string 4:message:omitEmpty:string 5:source:omitEmpty:core.v1.EventSource 6:firstTimestamp:omitEmpty:time 7:lastTimestamp:omitEmpty:time 8:count:omitEmpty:int 9:type:omitEmpty:string 10:eventTime:omitEmpty:microTime 11:series:one:core.v1.EventSeries 12:action:omitEmpty:string 13:related:one:core.v1.ObjectReference 14:reportingComponent:one:string 15:reportingInstance:one:string
core.v1.EventSeries 1:count:omitEmpty:int 2:lastObservedTime:omitEmpty:microTime
core.v1.EventSource 1:component:omitEmpty:string 2:host:omitEmpty:string
core.v1.ExecAction 1:command:list:string
core.v1.FCVolumeSource 1:targetWWNs:list:string 2:lun:one:int 3:fsType:omitEmpty:string 4:readOnly:omitEmpty:bool 5:wwids:list:string
core.v1.FileKeySelector 1:volumeName:one:string 2:path:one:string 3:key:one:string 4:optional:one:bool
core.v1.FlexPersistentVolumeSource 1:driver:one:string 2:fsType:omitEmpty:string 3:secretRef:one:core.v1.SecretReference 4:readOnly:omitEmpty:bool 5:options:map:string
core.v1.FlexVolumeSource 1:driver:one:string 2:fsType:omitEmpty:string 3:secretRef:one:core.v1.LocalObjectReference 4:readOnly:omitEmpty:bool 5:options:map:string
core.v1.FlockerVolumeSource 1:datasetName:omitEmpty:string 2:datasetUUID:omitEmpty:string
core.v1.GCEPersistentDiskVolumeSource 1:pdName:one:string 2:fsType:omitEmpty:string 3:partition:omitEmpty:int 4:readOnly:omitEmpty:bool
core.v1.GRPCAction 1:port:one:int 2:service:one:string
core.v1.GitRepoVolumeSource 1:repository:one:string 2:revision:omitEmpty:string 3:directory:omitEmpty:string
core.v1.GlusterfsPersistentVolumeSource 1:endpoints:one:string 2:path:one:string 3:readOnly:omitEmpty:bool 4:endpointsNamespace:one:string
core.v1.GlusterfsVolumeSource 1:endpoints:one:string 2:path:one:string 3:readOnly:omitEmpty:bool
core.v1.HTTPGetAction 1:path:omitEmpty:string 2:port:one:intOrString 3:host:omitEmpty:string 4:scheme:omitEmpty:string 5:httpHeaders:list:core.v1.HTTPHeader
core.v1.HTTPHeader 1:name:one:string 2:value:one:string
core.v1.HostAlias 1:ip:one:string 2:hostnames:list:string
core.v1.HostIP 1:ip:one:string
core.v1.HostPathVolumeSource 1:path:one:string 2:type:one:string
core.v1.ISCSIPersistentVolumeSource 1:targetPortal:one:string 2:iqn:one:string 3:lun:one:int 4:iscsiInterface:omitEmpty:string 5:fsType:omitEmpty:string 6:readOnly:omitEmpty:bool 7:portals:list:string 8:chapAuthDiscovery:omitEmpty:bool 11:chapAuthSession:omitEmpty:bool 10:secretRef:one:core.v1.SecretReference 12:initiatorName:one:string
core.v1.ISCSIVolumeSource 1:targetPortal:one:string 2:iqn:one:string 3:lun:one:int 4:iscsiInterface:omitEmpty:string 5:fsType:omitEmpty:string 6:readOnly:omitEmpty:bool 7:portals:list:string 8:chapAuthDiscovery:omitEmpty:bool 11:chapAuthSession:omitEmpty:bool 10:secretRef:one:core.v1.LocalObjectReference 12:initiatorName:one:string
core.v1.ImageVolumeSource 1:reference:omitEmpty:string 2:pullPolicy:omitEmpty:string
core.v1.ImageVolumeStatus 1:imageRef:omitEmpty:string
core.v1.KeyToPath 1:key:one:string 2:path:one:string 3:mode:one:int
core.v1.Lifecycle 1:postStart:one:core.v1.LifecycleHandler 2:preStop:one:core.v1.LifecycleHandler 3:stopSignal:one:string
core.v1.LifecycleHandler 1:exec:one:core.v1.ExecAction 2:httpGet:one:core.v1.HTTPGetAction 3:tcpSocket:one:core.v1.TCPSocketAction 4:sleep:one:core.v1.SleepAction
core.v1.LimitRange 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.LimitRangeSpec
core.v1.LimitRangeItem 1:type:one:string 2:max:map:wrapped 3:min:map:wrapped 4:default:map:wrapped 5:defaultRequest:map:wrapped 6:maxLimitRequestRatio:map:wrapped
core.v1.LimitRangeSpec 1:limits:list:core.v1.LimitRangeItem
core.v1.LinuxContainerUser 1:uid:one:int 2:gid:one:int 3:supplementalGroups:list:int
core.v1.LoadBalancerIngress 1:ip:omitEmpty:string 2:hostname:omitEmpty:string 3:ipMode:one:string 4:ports:list:core.v1.PortStatus
core.v1.LoadBalancerStatus 1:ingress:list:core.v1.LoadBalancerIngress
core.v1.LocalObjectReference 1:name:omitEmpty:string
core.v1.LocalVolumeSource 1:path:one:string 2:fsType:one:string
core.v1.ModifyVolumeStatus 1:targetVolumeAttributesClassName:omitEmpty:string 2:status:one:string
core.v1.NFSVolumeSource 1:server:one:string 2:path:one:string 3:readOnly:omitEmpty:bool
core.v1.Namespace 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.NamespaceSpec 3:status:omitEmpty:core.v1.NamespaceStatus
core.v1.NamespaceCondition 1:type:one:string 2:status:one:string 4:lastTransitionTime:omitEmpty:time 5:reason:omitEmpty:string 6:message:omitEmpty:string
core.v1.NamespaceSpec 1:finalizers:list:string
core.v1.NamespaceStatus 1:phase:omitEmpty:string 2:conditions:list:core.v1.NamespaceCondition
core.v1.Node 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.NodeSpec 3:status:omitEmpty:core.v1.NodeStatus
core.v1.NodeAddress 1:type:one:string 2:address:one:string
core.v1.NodeAffinity 1:requiredDuringSchedulingIgnoredDuringExecution:one:core.v1.NodeSelector 2:preferredDuringSchedulingIgnoredDuringExecution:list:core.v1.PreferredSchedulingTerm
core.v1.NodeAllocatableResourceClaimStatus 1:resourceClaimName:one:string 2:containers:list:string 3:resources:map:wrapped
core.v1.NodeCondition 1:type:one:string 2:status:one:string 3:lastHeartbeatTime:omitEmpty:time 4:lastTransitionTime:omitEmpty:time 5:reason:omitEmpty:string 6:message:omitEmpty:string
core.v1.NodeConfigSource 2:configMap:one:core.v1.ConfigMapNodeConfigSource
core.v1.NodeConfigStatus 1:assigned:one:core.v1.NodeConfigSource 2:active:one:core.v1.NodeConfigSource 3:lastKnownGood:one:core.v1.NodeConfigSource 4:error:omitEmpty:string
core.v1.NodeDaemonEndpoints 1:kubeletEndpoint:omitEmpty:core.v1.DaemonEndpoint
core.v1.NodeFeatures 1:supplementalGroupsPolicy:one:bool
core.v1.NodeRuntimeHandler 1:name:one:string 2:features:one:core.v1.NodeRuntimeHandlerFeatures
core.v1.NodeRuntimeHandlerFeatures 1:recursiveReadOnlyMounts:one:bool 2:userNamespaces:one:bool
core.v1.NodeSelector 1:nodeSelectorTerms:list:core.v1.NodeSelectorTerm
core.v1.NodeSelectorRequirement 1:key:one:string 2:operator:one:string 3:values:list:string
core.v1.NodeSelectorTerm 1:matchExpressions:list:core.v1.NodeSelectorRequirement 2:matchFields:list:core.v1.NodeSelectorRequirement
core.v1.NodeSpec 1:podCIDR:omitEmpty:string 7:podCIDRs:list:string 3:providerID:omitEmpty:string 4:unschedulable:omitEmpty:bool 5:taints:list:core.v1.Taint 6:configSource:one:core.v1.NodeConfigSource 2:externalID:omitEmpty:string
core.v1.NodeStatus 1:capacity:map:wrapped 2:allocatable:map:wrapped 3:phase:omitEmpty:string 4:conditions:list:core.v1.NodeCondition 5:addresses:list:core.v1.NodeAddress 6:daemonEndpoints:omitEmpty:core.v1.NodeDaemonEndpoints 7:nodeInfo:omitEmpty:core.v1.NodeSystemInfo 8:images:list:core.v1.ContainerImage 9:volumesInUse:list:string 10:volumesAttached:list:core.v1.AttachedVolume 11:config:one:core.v1.NodeConfigStatus 12:runtimeHandlers:list:core.v1.NodeRuntimeHandler 13:features:one:core.v1.NodeFeatures 14:declaredFeatures:list:string
core.v1.NodeSwapStatus 1:capacity:one:int
core.v1.NodeSystemInfo 1:machineID:one:string 2:systemUUID:one:string 3:bootID:one:string 4:kernelVersion:one:string 5:osImage:one:string 6:containerRuntimeVersion:one:string 7:kubeletVersion:one:string 8:kubeProxyVersion:one:string 9:operatingSystem:one:string 10:architecture:one:string 11:swap:one:core.v1.NodeSwapStatus
core.v1.ObjectFieldSelector 1:apiVersion:omitEmpty:string 2:fieldPath:one:string
core.v1.ObjectReference 1:kind:omitEmpty:string 2:namespace:omitEmpty:string 3:name:omitEmpty:string 4:uid:omitEmpty:string 5:apiVersion:omitEmpty:string 6:resourceVersion:omitEmpty:string 7:fieldPath:omitEmpty:string
core.v1.PersistentVolume 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.PersistentVolumeSpec 3:status:omitEmpty:core.v1.PersistentVolumeStatus
core.v1.PersistentVolumeClaim 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.PersistentVolumeClaimSpec 3:status:omitEmpty:core.v1.PersistentVolumeClaimStatus
core.v1.PersistentVolumeClaimCondition 1:type:one:string 2:status:one:string 3:lastProbeTime:omitEmpty:time 4:lastTransitionTime:omitEmpty:time 5:reason:omitEmpty:string 6:message:omitEmpty:string
core.v1.PersistentVolumeClaimSpec 1:accessModes:list:string 4:selector:one:meta.v1.LabelSelector 2:resources:omitEmpty:core.v1.VolumeResourceRequirements 3:volumeName:omitEmpty:string 5:storageClassName:one:string 6:volumeMode:one:string 7:dataSource:one:core.v1.TypedLocalObjectReference 8:dataSourceRef:one:core.v1.TypedObjectReference 9:volumeAttributesClassName:one:string
core.v1.PersistentVolumeClaimStatus 1:phase:omitEmpty:string 2:accessModes:list:string 3:capacity:map:wrapped 4:conditions:list:core.v1.PersistentVolumeClaimCondition 5:allocatedResources:map:wrapped 7:allocatedResourceStatuses:map:string 8:currentVolumeAttributesClassName:one:string 9:modifyVolumeStatus:one:core.v1.ModifyVolumeStatus
core.v1.PersistentVolumeClaimTemplate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:core.v1.PersistentVolumeClaimSpec
core.v1.PersistentVolumeClaimVolumeSource 1:claimName:one:string 2:readOnly:omitEmpty:bool
core.v1.PersistentVolumeSource 1:gcePersistentDisk:one:core.v1.GCEPersistentDiskVolumeSource 2:awsElasticBlockStore:one:core.v1.AWSElasticBlockStoreVolumeSource 3:hostPath:one:core.v1.HostPathVolumeSource 4:glusterfs:one:core.v1.GlusterfsPersistentVolumeSource 5:nfs:one:core.v1.NFSVolumeSource 6:rbd:one:core.v1.RBDPersistentVolumeSource 7:iscsi:one:core.v1.ISCSIPersistentVolumeSource 8:cinder:one:core.v1.CinderPersistentVolumeSource 9:cephfs:one:core.v1.CephFSPersistentVolumeSource 10:fc:one:core.v1.FCVolumeSource 11:flocker:one:core.v1.FlockerVolumeSource 12:flexVolume:one:core.v1.FlexPersistentVolumeSource 13:azureFile:one:core.v1.AzureFilePersistentVolumeSource 14:vsphereVolume:one:core.v1.VsphereVirtualDiskVolumeSource 15:quobyte:one:core.v1.QuobyteVolumeSource 16:azureDisk:one:core.v1.AzureDiskVolumeSource 17:photonPersistentDisk:one:core.v1.PhotonPersistentDiskVolumeSource 18:portworxVolume:one:core.v1.PortworxVolumeSource 19:scaleIO:one:core.v1.ScaleIOPersistentVolumeSource 20:local:one:core.v1.LocalVolumeSource 21:storageos:one:core.v1.StorageOSPersistentVolumeSource 22:csi:one:core.v1.CSIPersistentVolumeSource
core.v1.PersistentVolumeSpec 1:capacity:map:wrapped 2:persistentVolumeSource:inline:core.v1.PersistentVolumeSource 3:accessModes:list:string 4:claimRef:one:core.v1.ObjectReference 5:persistentVolumeReclaimPolicy:omitEmpty:string 6:storageClassName:omitEmpty:string 7:mountOptions:list:string 8:volumeMode:one:string 9:nodeAffinity:one:core.v1.VolumeNodeAffinity 10:volumeAttributesClassName:one:string
core.v1.PersistentVolumeStatus 1:phase:omitEmpty:string 2:message:omitEmpty:string 3:reason:omitEmpty:string 4:lastPhaseTransitionTime:one:time
core.v1.PhotonPersistentDiskVolumeSource 1:pdID:one:string 2:fsType:omitEmpty:string
core.v1.Pod 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.PodSpec 3:status:omitEmpty:core.v1.PodStatus
core.v1.PodAffinity 1:requiredDuringSchedulingIgnoredDuringExecution:list:core.v1.PodAffinityTerm 2:preferredDuringSchedulingIgnoredDuringExecution:list:core.v1.WeightedPodAffinityTerm
core.v1.PodAffinityTerm 1:labelSelector:one:meta.v1.LabelSelector 2:namespaces:list:string 3:topologyKey:one:string 4:namespaceSelector:one:meta.v1.LabelSelector 5:matchLabelKeys:list:string 6:mismatchLabelKeys:list:string
core.v1.PodAntiAffinity 1:requiredDuringSchedulingIgnoredDuringExecution:list:core.v1.PodAffinityTerm 2:preferredDuringSchedulingIgnoredDuringExecution:list:core.v1.WeightedPodAffinityTerm
core.v1.PodCertificateProjection 1:signerName:omitEmpty:string 2:keyType:omitEmpty:string 3:maxExpirationSeconds:one:int 4:credentialBundlePath:omitEmpty:string 5:keyPath:omitEmpty:string 6:certificateChainPath:omitEmpty:string 7:userAnnotations:map:string
core.v1.PodCondition 1:type:one:string 7:observedGeneration:omitEmpty:int 2:status:one:string 3:lastProbeTime:omitEmpty:time 4:lastTransitionTime:omitEmpty:time 5:reason:omitEmpty:string 6:message:omitEmpty:string
core.v1.PodDNSConfig 1:nameservers:list:string 2:searches:list:string 3:options:list:core.v1.PodDNSConfigOption
core.v1.PodDNSConfigOption 1:name:omitEmpty:string 2:value:one:string
core.v1.PodExtendedResourceClaimStatus 1:requestMappings:list:core.v1.ContainerExtendedResourceRequest 2:resourceClaimName:one:string
core.v1.PodIP 1:ip:one:string
core.v1.PodOS 1:name:one:string
core.v1.PodReadinessGate 1:conditionType:one:string
core.v1.PodResourceClaim 1:name:one:string 3:resourceClaimName:one:string 4:resourceClaimTemplateName:one:string
core.v1.PodResourceClaimStatus 1:name:one:string 2:resourceClaimName:one:string
core.v1.PodSchedulingGate 1:name:one:string
core.v1.PodSchedulingGroup 1:podGroupName:one:string
core.v1.PodSecurityContext 1:seLinuxOptions:one:core.v1.SELinuxOptions 8:windowsOptions:one:core.v1.WindowsSecurityContextOptions 2:runAsUser:one:int 6:runAsGroup:one:int 3:runAsNonRoot:one:bool 4:supplementalGroups:list:int 12:supplementalGroupsPolicy:one:string 5:fsGroup:one:int 7:sysctls:list:core.v1.Sysctl 9:fsGroupChangePolicy:one:string 10:seccompProfile:one:core.v1.SeccompProfile 11:appArmorProfile:one:core.v1.AppArmorProfile 13:seLinuxChangePolicy:one:string
core.v1.PodSpec 1:volumes:list:core.v1.Volume 20:initContainers:list:core.v1.Container 2:containers:list:core.v1.Container 34:ephemeralContainers:list:core.v1.EphemeralContainer 3:restartPolicy:omitEmpty:string 4:terminationGracePeriodSeconds:one:int 5:activeDeadlineSeconds:one:int 6:dnsPolicy:omitEmpty:string 7:nodeSelector:map:string 8:serviceAccountName:omitEmpty:string 9:serviceAccount:omitEmpty:string 21:automountServiceAccountToken:one:bool 10:nodeName:omitEmpty:string 11:hostNetwork:omitEmpty:bool 12:hostPID:omitEmpty:bool 13:hostIPC:omitEmpty:bool 27:shareProcessNamespace:one:bool 14:securityContext:one:core.v1.PodSecurityContext 15:imagePullSecrets:list:core.v1.LocalObjectReference 16:hostname:omitEmpty:string 17:subdomain:omitEmpty:string 18:affinity:one:core.v1.Affinity 19:schedulerName:omitEmpty:string 22:tolerations:list:core.v1.Toleration 23:hostAliases:list:core.v1.HostAlias 24:priorityClassName:omitEmpty:string 25:priority:one:int 26:dnsConfig:one:core.v1.PodDNSConfig 28:readinessGates:list:core.v1.PodReadinessGate 29:runtimeClassName:one:string 30:enableServiceLinks:one:bool 31:preemptionPolicy:one:string 32:overhead:map:wrapped 33:topologySpreadConstraints:list:core.v1.TopologySpreadConstraint 35:setHostnameAsFQDN:one:bool 36:os:one:core.v1.PodOS 37:hostUsers:one:bool 38:schedulingGates:list:core.v1.PodSchedulingGate 39:resourceClaims:list:core.v1.PodResourceClaim 40:resources:one:core.v1.ResourceRequirements 41:hostnameOverride:one:string 43:schedulingGroup:one:core.v1.PodSchedulingGroup
core.v1.PodStatus 17:observedGeneration:omitEmpty:int 1:phase:omitEmpty:string 2:conditions:list:core.v1.PodCondition 3:message:omitEmpty:string 4:reason:omitEmpty:string 11:nominatedNodeName:omitEmpty:string 5:hostIP:omitEmpty:string 16:hostIPs:list:core.v1.HostIP 6:podIP:omitEmpty:string 12:podIPs:list:core.v1.PodIP 7:startTime:one:time 10:initContainerStatuses:list:core.v1.ContainerStatus 8:containerStatuses:list:core.v1.ContainerStatus 9:qosClass:omitEmpty:string 13:ephemeralContainerStatuses:list:core.v1.ContainerStatus 14:resize:omitEmpty:string 15:resourceClaimStatuses:list:core.v1.PodResourceClaimStatus 18:extendedResourceClaimStatus:one:core.v1.PodExtendedResourceClaimStatus 19:allocatedResources:map:wrapped 20:resources:one:core.v1.ResourceRequirements 21:nodeAllocatableResourceClaimStatuses:list:core.v1.NodeAllocatableResourceClaimStatus
core.v1.PodStatusResult 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:status:omitEmpty:core.v1.PodStatus
core.v1.PodTemplate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:template:omitEmpty:core.v1.PodTemplateSpec
core.v1.PodTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.PodSpec
core.v1.PortStatus 1:port:one:int 2:protocol:one:string 3:error:one:string
core.v1.PortworxVolumeSource 1:volumeID:one:string 2:fsType:omitEmpty:string 3:readOnly:omitEmpty:bool
core.v1.PreferredSchedulingTerm 1:weight:one:int 2:preference:one:core.v1.NodeSelectorTerm
core.v1.Probe 1:handler:inline:core.v1.ProbeHandler 2:initialDelaySeconds:omitEmpty:int 3:timeoutSeconds:omitEmpty:int 4:periodSeconds:omitEmpty:int 5:successThreshold:omitEmpty:int 6:failureThreshold:omitEmpty:int 7:terminationGracePeriodSeconds:one:int
core.v1.ProbeHandler 1:exec:one:core.v1.ExecAction 2:httpGet:one:core.v1.HTTPGetAction 3:tcpSocket:one:core.v1.TCPSocketAction 4:grpc:one:core.v1.GRPCAction
core.v1.ProjectedVolumeSource 1:sources:list:core.v1.VolumeProjection 2:defaultMode:one:int
core.v1.QuobyteVolumeSource 1:registry:one:string 2:volume:one:string 3:readOnly:omitEmpty:bool 4:user:omitEmpty:string 5:group:omitEmpty:string 6:tenant:omitEmpty:string
core.v1.RBDPersistentVolumeSource 1:monitors:list:string 2:image:one:string 3:fsType:omitEmpty:string 4:pool:omitEmpty:string 5:user:omitEmpty:string 6:keyring:omitEmpty:string 7:secretRef:one:core.v1.SecretReference 8:readOnly:omitEmpty:bool
core.v1.RBDVolumeSource 1:monitors:list:string 2:image:one:string 3:fsType:omitEmpty:string 4:pool:omitEmpty:string 5:user:omitEmpty:string 6:keyring:omitEmpty:string 7:secretRef:one:core.v1.LocalObjectReference 8:readOnly:omitEmpty:bool
core.v1.RangeAllocation 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:range:one:string 3:data:one:bytes
core.v1.ReplicationController 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.ReplicationControllerSpec 3:status:omitEmpty:core.v1.ReplicationControllerStatus
core.v1.ReplicationControllerCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
core.v1.ReplicationControllerSpec 1:replicas:one:int 4:minReadySeconds:omitEmpty:int 2:selector:map:string 3:template:one:core.v1.PodTemplateSpec
core.v1.ReplicationControllerStatus 1:replicas:one:int 2:fullyLabeledReplicas:omitEmpty:int 4:readyReplicas:omitEmpty:int 5:availableReplicas:omitEmpty:int 3:observedGeneration:omitEmpty:int 6:conditions:list:core.v1.ReplicationControllerCondition
core.v1.ResourceClaim 1:name:one:string 2:request:omitEmpty:string
core.v1.ResourceFieldSelector 1:containerName:omitEmpty:string 2:resource:one:string 3:divisor:omitEmpty:wrapped
core.v1.ResourceHealth 1:resourceID:one:string 2:health:omitEmpty:string 6:message:one:string
core.v1.ResourceQuota 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.ResourceQuotaSpec 3:status:omitEmpty:core.v1.ResourceQuotaStatus
core.v1.ResourceQuotaSpec 1:hard:map:wrapped 2:scopes:list:string 3:scopeSelector:one:core.v1.ScopeSelector
core.v1.ResourceQuotaStatus 1:hard:map:wrapped 2:used:map:wrapped
core.v1.ResourceRequirements 1:limits:map:wrapped 2:requests:map:wrapped 3:claims:list:core.v1.ResourceClaim
core.v1.ResourceStatus 1:name:one:string 2:resources:list:core.v1.ResourceHealth
core.v1.SELinuxOptions 1:user:omitEmpty:string 2:role:omitEmpty:string 3:type:omitEmpty:string 4:level:omitEmpty:string
core.v1.ScaleIOPersistentVolumeSource 1:gateway:one:string 2:system:one:string 3:secretRef:one:core.v1.SecretReference 4:sslEnabled:omitEmpty:bool 5:protectionDomain:omitEmpty:string 6:storagePool:omitEmpty:string 7:storageMode:omitEmpty:string 8:volumeName:omitEmpty:string 9:fsType:omitEmpty:string 10:readOnly:omitEmpty:bool
core.v1.ScaleIOVolumeSource 1:gateway:one:string 2:system:one:string 3:secretRef:one:core.v1.LocalObjectReference 4:sslEnabled:omitEmpty:bool 5:protectionDomain:omitEmpty:string 6:storagePool:omitEmpty:string 7:storageMode:omitEmpty:string 8:volumeName:omitEmpty:string 9:fsType:omitEmpty:string 10:readOnly:omitEmpty:bool
core.v1.ScopeSelector 1:matchExpressions:list:core.v1.ScopedResourceSelectorRequirement
core.v1.ScopedResourceSelectorRequirement 1:scopeName:one:string 2:operator:one:string 3:values:list:string
core.v1.SeccompProfile 1:type:one:string 2:localhostProfile:one:string
core.v1.Secret 1:metadata:omitEmpty:meta.v1.ObjectMeta 5:immutable:one:bool 2:data:map:bytes 4:stringData:map:string 3:type:omitEmpty:string
core.v1.SecretEnvSource 1:localObjectReference:inline:core.v1.LocalObjectReference 2:optional:one:bool
core.v1.SecretKeySelector 1:localObjectReference:inline:core.v1.LocalObjectReference 2:key:one:string 3:optional:one:bool
core.v1.SecretProjection 1:localObjectReference:inline:core.v1.LocalObjectReference 2:items:list:core.v1.KeyToPath 4:optional:one:bool
core.v1.SecretReference 1:name:omitEmpty:string 2:namespace:omitEmpty:string
core.v1.SecretVolumeSource 1:secretName:omitEmpty:string 2:items:list:core.v1.KeyToPath 3:defaultMode:one:int 4:optional:one:bool
core.v1.SecurityContext 1:capabilities:one:core.v1.Capabilities 2:privileged:one:bool 3:seLinuxOptions:one:core.v1.SELinuxOptions 10:windowsOptions:one:core.v1.WindowsSecurityContextOptions 4:runAsUser:one:int 8:runAsGroup:one:int 5:runAsNonRoot:one:bool 6:readOnlyRootFilesystem:one:bool 7:allowPrivilegeEscalation:one:bool 9:procMount:one:string 11:seccompProfile:one:core.v1.SeccompProfile 12:appArmorProfile:one:core.v1.AppArmorProfile
core.v1.Service 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:core.v1.ServiceSpec 3:status:omitEmpty:core.v1.ServiceStatus
core.v1.ServiceAccount 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:secrets:list:core.v1.ObjectReference 3:imagePullSecrets:list:core.v1.LocalObjectReference 4:automountServiceAccountToken:one:bool
core.v1.ServiceAccountTokenProjection 1:audience:omitEmpty:string 2:expirationSeconds:one:int 3:path:one:string
core.v1.ServicePort 1:name:omitEmpty:string 2:protocol:omitEmpty:string 6:appProtocol:one:string 3:port:one:int 4:targetPort:omitEmpty:intOrString 5:nodePort:omitEmpty:int
core.v1.ServiceSpec 1:ports:list:core.v1.ServicePort 2:selector:map:string 3:clusterIP:omitEmpty:string 18:clusterIPs:list:string 4:type:omitEmpty:string 5:externalIPs:list:string 7:sessionAffinity:omitEmpty:string 8:loadBalancerIP:omitEmpty:string 9:loadBalancerSourceRanges:list:string 10:externalName:omitEmpty:string 11:externalTrafficPolicy:omitEmpty:string 12:healthCheckNodePort:omitEmpty:int 13:publishNotReadyAddresses:omitEmpty:bool 14:sessionAffinityConfig:one:core.v1.SessionAffinityConfig 19:ipFamilies:list:string 17:ipFamilyPolicy:one:string 20:allocateLoadBalancerNodePorts:one:bool 21:loadBalancerClass:one:string 22:internalTrafficPolicy:one:string 23:trafficDistribution:one:string
core.v1.ServiceStatus 1:loadBalancer:omitEmpty:core.v1.LoadBalancerStatus 2:conditions:list:meta.v1.Condition
core.v1.SessionAffinityConfig 1:clientIP:one:core.v1.ClientIPConfig
core.v1.SleepAction 1:seconds:one:int
core.v1.StorageOSPersistentVolumeSource 1:volumeName:omitEmpty:string 2:volumeNamespace:omitEmpty:string 3:fsType:omitEmpty:string 4:readOnly:omitEmpty:bool 5:secretRef:one:core.v1.ObjectReference
core.v1.StorageOSVolumeSource 1:volumeName:omitEmpty:string 2:volumeNamespace:omitEmpty:string 3:fsType:omitEmpty:string 4:readOnly:omitEmpty:bool 5:secretRef:one:core.v1.LocalObjectReference
core.v1.Sysctl 1:name:one:string 2:value:one:string
core.v1.TCPSocketAction 1:port:one:intOrString 2:host:omitEmpty:string
core.v1.Taint 1:key:one:string 2:value:omitEmpty:string 3:effect:one:string 4:timeAdded:one:time
core.v1.Toleration 1:key:omitEmpty:string 2:operator:omitEmpty:string 3:value:omitEmpty:string 4:effect:omitEmpty:string 5:tolerationSeconds:one:int
core.v1.TopologySelectorLabelRequirement 1:key:one:string 2:values:list:string
core.v1.TopologySelectorTerm 1:matchLabelExpressions:list:core.v1.TopologySelectorLabelRequirement
core.v1.TopologySpreadConstraint 1:maxSkew:one:int 2:topologyKey:one:string 3:whenUnsatisfiable:one:string 4:labelSelector:one:meta.v1.LabelSelector 5:minDomains:one:int 6:nodeAffinityPolicy:one:string 7:nodeTaintsPolicy:one:string 8:matchLabelKeys:list:string
core.v1.TypedLocalObjectReference 1:apiGroup:one:string 2:kind:one:string 3:name:one:string
core.v1.TypedObjectReference 1:apiGroup:one:string 2:kind:one:string 3:name:one:string 4:namespace:one:string
core.v1.Volume 1:name:one:string 2:volumeSource:inline:core.v1.VolumeSource
core.v1.VolumeDevice 1:name:one:string 2:devicePath:one:string
core.v1.VolumeMount 1:name:one:string 2:readOnly:omitEmpty:bool 7:recursiveReadOnly:one:string 3:mountPath:one:string 4:subPath:omitEmpty:string 5:mountPropagation:one:string 6:subPathExpr:omitEmpty:string
core.v1.VolumeMountStatus 1:name:one:string 2:mountPath:one:string 3:readOnly:omitEmpty:bool 4:recursiveReadOnly:one:string 5:volumeStatus:one:core.v1.VolumeStatus
core.v1.VolumeNodeAffinity 1:required:one:core.v1.NodeSelector
core.v1.VolumeProjection 1:secret:one:core.v1.SecretProjection 2:downwardAPI:one:core.v1.DownwardAPIProjection 3:configMap:one:core.v1.ConfigMapProjection 4:serviceAccountToken:one:core.v1.ServiceAccountTokenProjection 5:clusterTrustBundle:one:core.v1.ClusterTrustBundleProjection 6:podCertificate:one:core.v1.PodCertificateProjection
core.v1.VolumeResourceRequirements 1:limits:map:wrapped 2:requests:map:wrapped
core.v1.VolumeSource 1:hostPath:one:core.v1.HostPathVolumeSource 2:emptyDir:one:core.v1.EmptyDirVolumeSource 3:gcePersistentDisk:one:core.v1.GCEPersistentDiskVolumeSource 4:awsElasticBlockStore:one:core.v1.AWSElasticBlockStoreVolumeSource 5:gitRepo:one:core.v1.GitRepoVolumeSource 6:secret:one:core.v1.SecretVolumeSource 7:nfs:one:core.v1.NFSVolumeSource 8:iscsi:one:core.v1.ISCSIVolumeSource 9:glusterfs:one:core.v1.GlusterfsVolumeSource 10:persistentVolumeClaim:one:core.v1.PersistentVolumeClaimVolumeSource 11:rbd:one:core.v1.RBDVolumeSource 12:flexVolume:one:core.v1.FlexVolumeSource 13:cinder:one:core.v1.CinderVolumeSource 14:cephfs:one:core.v1.CephFSVolumeSource 15:flocker:one:core.v1.FlockerVolumeSource 16:downwardAPI:one:core.v1.DownwardAPIVolumeSource 17:fc:one:core.v1.FCVolumeSource 18:azureFile:one:core.v1.AzureFileVolumeSource 19:configMap:one:core.v1.ConfigMapVolumeSource 20:vsphereVolume:one:core.v1.VsphereVirtualDiskVolumeSource 21:quobyte:one:core.v1.QuobyteVolumeSource 22:azureDisk:one:core.v1.AzureDiskVolumeSource 23:photonPersistentDisk:one:core.v1.PhotonPersistentDiskVolumeSource 26:projected:one:core.v1.ProjectedVolumeSource 24:portworxVolume:one:core.v1.PortworxVolumeSource 25:scaleIO:one:core.v1.ScaleIOVolumeSource 27:storageos:one:core.v1.StorageOSVolumeSource 28:csi:one:core.v1.CSIVolumeSource 29:ephemeral:one:core.v1.EphemeralVolumeSource 30:image:one:core.v1.ImageVolumeSource
core.v1.VolumeStatus 1:image:one:core.v1.ImageVolumeStatus
core.v1.VsphereVirtualDiskVolumeSource 1:volumePath:one:string 2:fsType:omitEmpty:string 3:storagePolicyName:omitEmpty:string 4:storagePolicyID:omitEmpty:string
core.v1.WeightedPodAffinityTerm 1:weight:one:int 2:podAffinityTerm:one:core.v1.PodAffinityTerm
core.v1.WindowsSecurityContextOptions 1:gmsaCredentialSpecName:one:string 2:gmsaCredentialSpec:one:string 3:runAsUserName:one:string 4:hostProcess:one:bool
discovery.v1.Endpoint 1:addresses:list:string 2:conditions:omitEmpty:discovery.v1.EndpointConditions 3:hostname:one:string 4:targetRef:one:core.v1.ObjectReference 5:deprecatedTopology:map:string 6:nodeName:one:string 7:zone:one:string 8:hints:one:discovery.v1.EndpointHints
discovery.v1.EndpointConditions 1:ready:one:bool 2:serving:one:bool 3:terminating:one:bool
discovery.v1.EndpointHints 1:forZones:list:discovery.v1.ForZone 2:forNodes:list:discovery.v1.ForNode
discovery.v1.EndpointPort 1:name:one:string 2:protocol:one:string 3:port:one:int 4:appProtocol:one:string
discovery.v1.EndpointSlice 1:metadata:omitEmpty:meta.v1.ObjectMeta 4:addressType:one:string 2:endpoints:list:discovery.v1.Endpoint 3:ports:list:discovery.v1.EndpointPort
discovery.v1.ForNode 1:name:one:string
discovery.v1.ForZone 1:name:one:string
discovery.v1beta1.Endpoint 1:addresses:list:string 2:conditions:omitEmpty:discovery.v1beta1.EndpointConditions 3:hostname:one:string 4:targetRef:one:core.v1.ObjectReference 5:topology:map:string 6:nodeName:one:string 7:hints:one:discovery.v1beta1.EndpointHints
discovery.v1beta1.EndpointConditions 1:ready:one:bool 2:serving:one:bool 3:terminating:one:bool
discovery.v1beta1.EndpointHints 1:forZones:list:discovery.v1beta1.ForZone 2:forNodes:list:discovery.v1beta1.ForNode
discovery.v1beta1.EndpointPort 1:name:one:string 2:protocol:one:string 3:port:one:int 4:appProtocol:one:string
discovery.v1beta1.EndpointSlice 1:metadata:omitEmpty:meta.v1.ObjectMeta 4:addressType:one:string 2:endpoints:list:discovery.v1beta1.Endpoint 3:ports:list:discovery.v1beta1.EndpointPort
discovery.v1beta1.ForNode 1:name:one:string
discovery.v1beta1.ForZone 1:name:one:string
events.v1.Event 1:metadata:one:meta.v1.ObjectMeta 2:eventTime:one:microTime 3:series:one:events.v1.EventSeries 4:reportingController:omitEmpty:string 5:reportingInstance:omitEmpty:string 6:action:omitEmpty:string 7:reason:omitEmpty:string 8:regarding:omitEmpty:core.v1.ObjectReference 9:related:one:core.v1.ObjectReference 10:note:omitEmpty:string 11:type:omitEmpty:string 12:deprecatedSource:omitEmpty:core.v1.EventSource 13:deprecatedFirstTimestamp:omitEmpty:time 14:deprecatedLastTimestamp:omitEmpty:time 15:deprecatedCount:omitEmpty:int
events.v1.EventSeries 1:count:one:int 2:lastObservedTime:one:microTime
events.v1beta1.Event 1:metadata:one:meta.v1.ObjectMeta 2:eventTime:one:microTime 3:series:one:events.v1beta1.EventSeries 4:reportingController:omitEmpty:string 5:reportingInstance:omitEmpty:string 6:action:omitEmpty:string 7:reason:omitEmpty:string 8:regarding:omitEmpty:core.v1.ObjectReference 9:related:one:core.v1.ObjectReference 10:note:omitEmpty:string 11:type:omitEmpty:string 12:deprecatedSource:omitEmpty:core.v1.EventSource 13:deprecatedFirstTimestamp:omitEmpty:time 14:deprecatedLastTimestamp:omitEmpty:time 15:deprecatedCount:omitEmpty:int
events.v1beta1.EventSeries 1:count:one:int 2:lastObservedTime:one:microTime
extensions.v1beta1.DaemonSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.DaemonSetSpec 3:status:omitEmpty:extensions.v1beta1.DaemonSetStatus
extensions.v1beta1.DaemonSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
extensions.v1beta1.DaemonSetSpec 1:selector:one:meta.v1.LabelSelector 2:template:one:core.v1.PodTemplateSpec 3:updateStrategy:omitEmpty:extensions.v1beta1.DaemonSetUpdateStrategy 4:minReadySeconds:omitEmpty:int 5:templateGeneration:omitEmpty:int 6:revisionHistoryLimit:one:int
extensions.v1beta1.DaemonSetStatus 1:currentNumberScheduled:one:int 2:numberMisscheduled:one:int 3:desiredNumberScheduled:one:int 4:numberReady:one:int 5:observedGeneration:omitEmpty:int 6:updatedNumberScheduled:omitEmpty:int 7:numberAvailable:omitEmpty:int 8:numberUnavailable:omitEmpty:int 9:collisionCount:one:int 10:conditions:list:extensions.v1beta1.DaemonSetCondition
extensions.v1beta1.DaemonSetUpdateStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:extensions.v1beta1.RollingUpdateDaemonSet
extensions.v1beta1.Deployment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.DeploymentSpec 3:status:omitEmpty:extensions.v1beta1.DeploymentStatus
extensions.v1beta1.DeploymentCondition 1:type:one:string 2:status:one:string 6:lastUpdateTime:omitEmpty:time 7:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
extensions.v1beta1.DeploymentSpec 1:replicas:one:int 2:selector:one:meta.v1.LabelSelector 3:template:one:core.v1.PodTemplateSpec 4:strategy:omitEmpty:extensions.v1beta1.DeploymentStrategy 5:minReadySeconds:omitEmpty:int 6:revisionHistoryLimit:one:int 7:paused:omitEmpty:bool 8:rollbackTo:one:extensions.v1beta1.RollbackConfig 9:progressDeadlineSeconds:one:int
extensions.v1beta1.DeploymentStatus 1:observedGeneration:omitEmpty:int 2:replicas:omitEmpty:int 3:updatedReplicas:omitEmpty:int 7:readyReplicas:omitEmpty:int 4:availableReplicas:omitEmpty:int 5:unavailableReplicas:omitEmpty:int 9:terminatingReplicas:one:int 6:conditions:list:extensions.v1beta1.DeploymentCondition 8:collisionCount:one:int
extensions.v1beta1.DeploymentStrategy 1:type:omitEmpty:string 2:rollingUpdate:one:extensions.v1beta1.RollingUpdateDeployment
extensions.v1beta1.HTTPIngressPath 1:path:omitEmpty:string 3:pathType:one:string 2:backend:one:extensions.v1beta1.IngressBackend
extensions.v1beta1.HTTPIngressRuleValue 1:paths:list:extensions.v1beta1.HTTPIngressPath
extensions.v1beta1.IPBlock 1:cidr:one:string 2:except:list:string
extensions.v1beta1.Ingress 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.IngressSpec 3:status:omitEmpty:extensions.v1beta1.IngressStatus
extensions.v1beta1.IngressBackend 1:serviceName:omitEmpty:string 2:servicePort:omitEmpty:intOrString 3:resource:one:core.v1.TypedLocalObjectReference
extensions.v1beta1.IngressLoadBalancerIngress 1:ip:omitEmpty:string 2:hostname:omitEmpty:string 4:ports:list:extensions.v1beta1.IngressPortStatus
extensions.v1beta1.IngressLoadBalancerStatus 1:ingress:list:extensions.v1beta1.IngressLoadBalancerIngress
extensions.v1beta1.IngressPortStatus 1:port:one:int 2:protocol:one:string 3:error:one:string
extensions.v1beta1.IngressRule 1:host:omitEmpty:string 2:ingressRuleValue:inline:extensions.v1beta1.IngressRuleValue
extensions.v1beta1.IngressRuleValue 1:http:one:extensions.v1beta1.HTTPIngressRuleValue
extensions.v1beta1.IngressSpec 4:ingressClassName:one:string 1:backend:one:extensions.v1beta1.IngressBackend 2:tls:list:extensions.v1beta1.IngressTLS 3:rules:list:extensions.v1beta1.IngressRule
extensions.v1beta1.IngressStatus 1:loadBalancer:omitEmpty:extensions.v1beta1.IngressLoadBalancerStatus
extensions.v1beta1.IngressTLS 1:hosts:list:string 2:secretName:omitEmpty:string
extensions.v1beta1.NetworkPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.NetworkPolicySpec
extensions.v1beta1.NetworkPolicyEgressRule 1:ports:list:extensions.v1beta1.NetworkPolicyPort 2:to:list:extensions.v1beta1.NetworkPolicyPeer
extensions.v1beta1.NetworkPolicyIngressRule 1:ports:list:extensions.v1beta1.NetworkPolicyPort 2:from:list:extensions.v1beta1.NetworkPolicyPeer
extensions.v1beta1.NetworkPolicyPeer 1:podSelector:one:meta.v1.LabelSelector 2:namespaceSelector:one:meta.v1.LabelSelector 3:ipBlock:one:extensions.v1beta1.IPBlock
extensions.v1beta1.NetworkPolicyPort 1:protocol:one:string 2:port:one:intOrString 3:endPort:one:int
extensions.v1beta1.NetworkPolicySpec 1:podSelector:one:meta.v1.LabelSelector 2:ingress:list:extensions.v1beta1.NetworkPolicyIngressRule 3:egress:list:extensions.v1beta1.NetworkPolicyEgressRule 4:policyTypes:list:string
extensions.v1beta1.ReplicaSet 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.ReplicaSetSpec 3:status:omitEmpty:extensions.v1beta1.ReplicaSetStatus
extensions.v1beta1.ReplicaSetCondition 1:type:one:string 2:status:one:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
extensions.v1beta1.ReplicaSetSpec 1:replicas:one:int 4:minReadySeconds:omitEmpty:int 2:selector:one:meta.v1.LabelSelector 3:template:omitEmpty:core.v1.PodTemplateSpec
extensions.v1beta1.ReplicaSetStatus 1:replicas:one:int 2:fullyLabeledReplicas:omitEmpty:int 4:readyReplicas:omitEmpty:int 5:availableReplicas:omitEmpty:int 7:terminatingReplicas:one:int 3:observedGeneration:omitEmpty:int 6:conditions:list:extensions.v1beta1.ReplicaSetCondition
extensions.v1beta1.RollbackConfig 1:revision:omitEmpty:int
extensions.v1beta1.RollingUpdateDaemonSet 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
extensions.v1beta1.RollingUpdateDeployment 1:maxUnavailable:one:intOrString 2:maxSurge:one:intOrString
extensions.v1beta1.Scale 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:extensions.v1beta1.ScaleSpec 3:status:omitEmpty:extensions.v1beta1.ScaleStatus
extensions.v1beta1.ScaleSpec 1:replicas:omitEmpty:int
extensions.v1beta1.ScaleStatus 1:replicas:one:int 2:selector:map:string 3:targetSelector:omitEmpty:string
flowcontrol.v1.ExemptPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:lendablePercent:one:int
flowcontrol.v1.FlowDistinguisherMethod 1:type:one:string
flowcontrol.v1.FlowSchema 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1.FlowSchemaSpec 3:status:omitEmpty:flowcontrol.v1.FlowSchemaStatus
flowcontrol.v1.FlowSchemaCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1.FlowSchemaSpec 1:priorityLevelConfiguration:one:flowcontrol.v1.PriorityLevelConfigurationReference 2:matchingPrecedence:one:int 3:distinguisherMethod:one:flowcontrol.v1.FlowDistinguisherMethod 4:rules:list:flowcontrol.v1.PolicyRulesWithSubjects
flowcontrol.v1.FlowSchemaStatus 1:conditions:list:flowcontrol.v1.FlowSchemaCondition
flowcontrol.v1.GroupSubject 1:name:one:string
flowcontrol.v1.LimitResponse 1:type:one:string 2:queuing:one:flowcontrol.v1.QueuingConfiguration
flowcontrol.v1.LimitedPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:limitResponse:omitEmpty:flowcontrol.v1.LimitResponse 3:lendablePercent:one:int 4:borrowingLimitPercent:one:int
flowcontrol.v1.NonResourcePolicyRule 1:verbs:list:string 6:nonResourceURLs:list:string
flowcontrol.v1.PolicyRulesWithSubjects 1:subjects:list:flowcontrol.v1.Subject 2:resourceRules:list:flowcontrol.v1.ResourcePolicyRule 3:nonResourceRules:list:flowcontrol.v1.NonResourcePolicyRule
flowcontrol.v1.PriorityLevelConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1.PriorityLevelConfigurationSpec 3:status:omitEmpty:flowcontrol.v1.PriorityLevelConfigurationStatus
flowcontrol.v1.PriorityLevelConfigurationCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1.PriorityLevelConfigurationReference 1:name:one:string
flowcontrol.v1.PriorityLevelConfigurationSpec 1:type:one:string 2:limited:one:flowcontrol.v1.LimitedPriorityLevelConfiguration 3:exempt:one:flowcontrol.v1.ExemptPriorityLevelConfiguration
flowcontrol.v1.PriorityLevelConfigurationStatus 1:conditions:list:flowcontrol.v1.PriorityLevelConfigurationCondition
flowcontrol.v1.QueuingConfiguration 1:queues:one:int 2:handSize:one:int 3:queueLengthLimit:one:int
flowcontrol.v1.ResourcePolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:clusterScope:omitEmpty:bool 5:namespaces:list:string
flowcontrol.v1.ServiceAccountSubject 1:namespace:one:string 2:name:one:string
flowcontrol.v1.Subject 1:kind:one:string 2:user:one:flowcontrol.v1.UserSubject 3:group:one:flowcontrol.v1.GroupSubject 4:serviceAccount:one:flowcontrol.v1.ServiceAccountSubject
flowcontrol.v1.UserSubject 1:name:one:string
flowcontrol.v1beta1.ExemptPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:lendablePercent:one:int
flowcontrol.v1beta1.FlowDistinguisherMethod 1:type:one:string
flowcontrol.v1beta1.FlowSchema 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta1.FlowSchemaSpec 3:status:omitEmpty:flowcontrol.v1beta1.FlowSchemaStatus
flowcontrol.v1beta1.FlowSchemaCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta1.FlowSchemaSpec 1:priorityLevelConfiguration:one:flowcontrol.v1beta1.PriorityLevelConfigurationReference 2:matchingPrecedence:one:int 3:distinguisherMethod:one:flowcontrol.v1beta1.FlowDistinguisherMethod 4:rules:list:flowcontrol.v1beta1.PolicyRulesWithSubjects
flowcontrol.v1beta1.FlowSchemaStatus 1:conditions:list:flowcontrol.v1beta1.FlowSchemaCondition
flowcontrol.v1beta1.GroupSubject 1:name:one:string
flowcontrol.v1beta1.LimitResponse 1:type:one:string 2:queuing:one:flowcontrol.v1beta1.QueuingConfiguration
flowcontrol.v1beta1.LimitedPriorityLevelConfiguration 1:assuredConcurrencyShares:one:int 2:limitResponse:omitEmpty:flowcontrol.v1beta1.LimitResponse 3:lendablePercent:one:int 4:borrowingLimitPercent:one:int
flowcontrol.v1beta1.NonResourcePolicyRule 1:verbs:list:string 6:nonResourceURLs:list:string
flowcontrol.v1beta1.PolicyRulesWithSubjects 1:subjects:list:flowcontrol.v1beta1.Subject 2:resourceRules:list:flowcontrol.v1beta1.ResourcePolicyRule 3:nonResourceRules:list:flowcontrol.v1beta1.NonResourcePolicyRule
flowcontrol.v1beta1.PriorityLevelConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta1.PriorityLevelConfigurationSpec 3:status:omitEmpty:flowcontrol.v1beta1.PriorityLevelConfigurationStatus
flowcontrol.v1beta1.PriorityLevelConfigurationCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta1.PriorityLevelConfigurationReference 1:name:one:string
flowcontrol.v1beta1.PriorityLevelConfigurationSpec 1:type:one:string 2:limited:one:flowcontrol.v1beta1.LimitedPriorityLevelConfiguration 3:exempt:one:flowcontrol.v1beta1.ExemptPriorityLevelConfiguration
flowcontrol.v1beta1.PriorityLevelConfigurationStatus 1:conditions:list:flowcontrol.v1beta1.PriorityLevelConfigurationCondition
flowcontrol.v1beta1.QueuingConfiguration 1:queues:one:int 2:handSize:one:int 3:queueLengthLimit:one:int
flowcontrol.v1beta1.ResourcePolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:clusterScope:omitEmpty:bool 5:namespaces:list:string
flowcontrol.v1beta1.ServiceAccountSubject 1:namespace:one:string 2:name:one:string
flowcontrol.v1beta1.Subject 1:kind:one:string 2:user:one:flowcontrol.v1beta1.UserSubject 3:group:one:flowcontrol.v1beta1.GroupSubject 4:serviceAccount:one:flowcontrol.v1beta1.ServiceAccountSubject
flowcontrol.v1beta1.UserSubject 1:name:one:string
flowcontrol.v1beta2.ExemptPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:lendablePercent:one:int
flowcontrol.v1beta2.FlowDistinguisherMethod 1:type:one:string
flowcontrol.v1beta2.FlowSchema 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta2.FlowSchemaSpec 3:status:omitEmpty:flowcontrol.v1beta2.FlowSchemaStatus
flowcontrol.v1beta2.FlowSchemaCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta2.FlowSchemaSpec 1:priorityLevelConfiguration:one:flowcontrol.v1beta2.PriorityLevelConfigurationReference 2:matchingPrecedence:one:int 3:distinguisherMethod:one:flowcontrol.v1beta2.FlowDistinguisherMethod 4:rules:list:flowcontrol.v1beta2.PolicyRulesWithSubjects
flowcontrol.v1beta2.FlowSchemaStatus 1:conditions:list:flowcontrol.v1beta2.FlowSchemaCondition
flowcontrol.v1beta2.GroupSubject 1:name:one:string
flowcontrol.v1beta2.LimitResponse 1:type:one:string 2:queuing:one:flowcontrol.v1beta2.QueuingConfiguration
flowcontrol.v1beta2.LimitedPriorityLevelConfiguration 1:assuredConcurrencyShares:one:int 2:limitResponse:omitEmpty:flowcontrol.v1beta2.LimitResponse 3:lendablePercent:one:int 4:borrowingLimitPercent:one:int
flowcontrol.v1beta2.NonResourcePolicyRule 1:verbs:list:string 6:nonResourceURLs:list:string
flowcontrol.v1beta2.PolicyRulesWithSubjects 1:subjects:list:flowcontrol.v1beta2.Subject 2:resourceRules:list:flowcontrol.v1beta2.ResourcePolicyRule 3:nonResourceRules:list:flowcontrol.v1beta2.NonResourcePolicyRule
flowcontrol.v1beta2.PriorityLevelConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta2.PriorityLevelConfigurationSpec 3:status:omitEmpty:flowcontrol.v1beta2.PriorityLevelConfigurationStatus
flowcontrol.v1beta2.PriorityLevelConfigurationCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta2.PriorityLevelConfigurationReference 1:name:one:string
flowcontrol.v1beta2.PriorityLevelConfigurationSpec 1:type:one:string 2:limited:one:flowcontrol.v1beta2.LimitedPriorityLevelConfiguration 3:exempt:one:flowcontrol.v1beta2.ExemptPriorityLevelConfiguration
flowcontrol.v1beta2.PriorityLevelConfigurationStatus 1:conditions:list:flowcontrol.v1beta2.PriorityLevelConfigurationCondition
flowcontrol.v1beta2.QueuingConfiguration 1:queues:one:int 2:handSize:one:int 3:queueLengthLimit:one:int
flowcontrol.v1beta2.ResourcePolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:clusterScope:omitEmpty:bool 5:namespaces:list:string
flowcontrol.v1beta2.ServiceAccountSubject 1:namespace:one:string 2:name:one:string
flowcontrol.v1beta2.Subject 1:kind:one:string 2:user:one:flowcontrol.v1beta2.UserSubject 3:group:one:flowcontrol.v1beta2.GroupSubject 4:serviceAccount:one:flowcontrol.v1beta2.ServiceAccountSubject
flowcontrol.v1beta2.UserSubject 1:name:one:string
flowcontrol.v1beta3.ExemptPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:lendablePercent:one:int
flowcontrol.v1beta3.FlowDistinguisherMethod 1:type:one:string
flowcontrol.v1beta3.FlowSchema 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta3.FlowSchemaSpec 3:status:omitEmpty:flowcontrol.v1beta3.FlowSchemaStatus
flowcontrol.v1beta3.FlowSchemaCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta3.FlowSchemaSpec 1:priorityLevelConfiguration:one:flowcontrol.v1beta3.PriorityLevelConfigurationReference 2:matchingPrecedence:one:int 3:distinguisherMethod:one:flowcontrol.v1beta3.FlowDistinguisherMethod 4:rules:list:flowcontrol.v1beta3.PolicyRulesWithSubjects
flowcontrol.v1beta3.FlowSchemaStatus 1:conditions:list:flowcontrol.v1beta3.FlowSchemaCondition
flowcontrol.v1beta3.GroupSubject 1:name:one:string
flowcontrol.v1beta3.LimitResponse 1:type:one:string 2:queuing:one:flowcontrol.v1beta3.QueuingConfiguration
flowcontrol.v1beta3.LimitedPriorityLevelConfiguration 1:nominalConcurrencyShares:one:int 2:limitResponse:omitEmpty:flowcontrol.v1beta3.LimitResponse 3:lendablePercent:one:int 4:borrowingLimitPercent:one:int
flowcontrol.v1beta3.NonResourcePolicyRule 1:verbs:list:string 6:nonResourceURLs:list:string
flowcontrol.v1beta3.PolicyRulesWithSubjects 1:subjects:list:flowcontrol.v1beta3.Subject 2:resourceRules:list:flowcontrol.v1beta3.ResourcePolicyRule 3:nonResourceRules:list:flowcontrol.v1beta3.NonResourcePolicyRule
flowcontrol.v1beta3.PriorityLevelConfiguration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:flowcontrol.v1beta3.PriorityLevelConfigurationSpec 3:status:omitEmpty:flowcontrol.v1beta3.PriorityLevelConfigurationStatus
flowcontrol.v1beta3.PriorityLevelConfigurationCondition 1:type:omitEmpty:string 2:status:omitEmpty:string 3:lastTransitionTime:omitEmpty:time 4:reason:omitEmpty:string 5:message:omitEmpty:string
flowcontrol.v1beta3.PriorityLevelConfigurationReference 1:name:one:string
flowcontrol.v1beta3.PriorityLevelConfigurationSpec 1:type:one:string 2:limited:one:flowcontrol.v1beta3.LimitedPriorityLevelConfiguration 3:exempt:one:flowcontrol.v1beta3.ExemptPriorityLevelConfiguration
flowcontrol.v1beta3.PriorityLevelConfigurationStatus 1:conditions:list:flowcontrol.v1beta3.PriorityLevelConfigurationCondition
flowcontrol.v1beta3.QueuingConfiguration 1:queues:one:int 2:handSize:one:int 3:queueLengthLimit:one:int
flowcontrol.v1beta3.ResourcePolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:clusterScope:omitEmpty:bool 5:namespaces:list:string
flowcontrol.v1beta3.ServiceAccountSubject 1:namespace:one:string 2:name:one:string
flowcontrol.v1beta3.Subject 1:kind:one:string 2:user:one:flowcontrol.v1beta3.UserSubject 3:group:one:flowcontrol.v1beta3.GroupSubject 4:serviceAccount:one:flowcontrol.v1beta3.ServiceAccountSubject
flowcontrol.v1beta3.UserSubject 1:name:one:string
imagepolicy.v1alpha1.ImageReview 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:imagepolicy.v1alpha1.ImageReviewSpec 3:status:omitEmpty:imagepolicy.v1alpha1.ImageReviewStatus
imagepolicy.v1alpha1.ImageReviewContainerSpec 1:image:omitEmpty:string
imagepolicy.v1alpha1.ImageReviewSpec 1:containers:list:imagepolicy.v1alpha1.ImageReviewContainerSpec 2:annotations:map:string 3:namespace:omitEmpty:string
imagepolicy.v1alpha1.ImageReviewStatus 1:allowed:one:bool 2:reason:omitEmpty:string 3:auditAnnotations:map:string
meta.v1.Condition 1:type:one:string 2:status:one:string 3:observedGeneration:omitEmpty:int 4:lastTransitionTime:one:time 5:reason:one:string 6:message:one:string
meta.v1.DeleteOptions 1:gracePeriodSeconds:one:int 2:preconditions:one:meta.v1.Preconditions 3:orphanDependents:one:bool 4:propagationPolicy:one:string 5:dryRun:list:string 6:ignoreStoreReadErrorWithClusterBreakingPotential:one:bool
meta.v1.FieldSelectorRequirement 1:key:one:string 2:operator:one:string 3:values:list:string
meta.v1.GroupResource 1:group:one:string 2:resource:one:string
meta.v1.GroupVersionKind 1:group:one:string 2:version:one:string 3:kind:one:string
meta.v1.LabelSelector 1:matchLabels:map:string 2:matchExpressions:list:meta.v1.LabelSelectorRequirement
meta.v1.LabelSelectorRequirement 1:key:one:string 2:operator:one:string 3:values:list:string
meta.v1.ManagedFieldsEntry 1:manager:omitEmpty:string 2:operation:omitEmpty:string 3:apiVersion:omitEmpty:string 4:time:one:time 6:fieldsType:omitEmpty:string 7:fieldsV1:one:wrapped 8:subresource:omitEmpty:string
meta.v1.ObjectMeta 1:name:omitEmpty:string 2:generateName:omitEmpty:string 3:namespace:omitEmpty:string 4:selfLink:omitEmpty:string 5:uid:omitEmpty:string 6:resourceVersion:omitEmpty:string 7:generation:omitEmpty:int 8:creationTimestamp:omitEmpty:time 9:deletionTimestamp:one:time 10:deletionGracePeriodSeconds:one:int 11:labels:map:string 12:annotations:map:string 13:ownerReferences:list:meta.v1.OwnerReference 14:finalizers:list:string 17:managedFields:list:meta.v1.ManagedFieldsEntry
meta.v1.OwnerReference 5:apiVersion:one:string 1:kind:one:string 3:name:one:string 4:uid:one:string 6:controller:one:bool 7:blockOwnerDeletion:one:bool
meta.v1.PartialObjectMetadata 1:metadata:omitEmpty:meta.v1.ObjectMeta
meta.v1.Preconditions 1:uid:one:string 2:resourceVersion:one:string
networking.v1.HTTPIngressPath 1:path:omitEmpty:string 3:pathType:one:string 2:backend:one:networking.v1.IngressBackend
networking.v1.HTTPIngressRuleValue 1:paths:list:networking.v1.HTTPIngressPath
networking.v1.IPAddress 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1.IPAddressSpec
networking.v1.IPAddressSpec 1:parentRef:one:networking.v1.ParentReference
networking.v1.IPBlock 1:cidr:one:string 2:except:list:string
networking.v1.Ingress 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1.IngressSpec 3:status:omitEmpty:networking.v1.IngressStatus
networking.v1.IngressBackend 4:service:one:networking.v1.IngressServiceBackend 3:resource:one:core.v1.TypedLocalObjectReference
networking.v1.IngressClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1.IngressClassSpec
networking.v1.IngressClassParametersReference 1:apiGroup:one:string 2:kind:one:string 3:name:one:string 4:scope:one:string 5:namespace:one:string
networking.v1.IngressClassSpec 1:controller:omitEmpty:string 2:parameters:one:networking.v1.IngressClassParametersReference
networking.v1.IngressLoadBalancerIngress 1:ip:omitEmpty:string 2:hostname:omitEmpty:string 4:ports:list:networking.v1.IngressPortStatus
networking.v1.IngressLoadBalancerStatus 1:ingress:list:networking.v1.IngressLoadBalancerIngress
networking.v1.IngressPortStatus 1:port:one:int 2:protocol:one:string 3:error:one:string
networking.v1.IngressRule 1:host:omitEmpty:string 2:ingressRuleValue:inline:networking.v1.IngressRuleValue
networking.v1.IngressRuleValue 1:http:one:networking.v1.HTTPIngressRuleValue
networking.v1.IngressServiceBackend 1:name:one:string 2:port:omitEmpty:networking.v1.ServiceBackendPort
networking.v1.IngressSpec 4:ingressClassName:one:string 1:defaultBackend:one:networking.v1.IngressBackend 2:tls:list:networking.v1.IngressTLS 3:rules:list:networking.v1.IngressRule
networking.v1.IngressStatus 1:loadBalancer:omitEmpty:networking.v1.IngressLoadBalancerStatus
networking.v1.IngressTLS 1:hosts:list:string 2:secretName:omitEmpty:string
networking.v1.NetworkPolicy 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1.NetworkPolicySpec
networking.v1.NetworkPolicyEgressRule 1:ports:list:networking.v1.NetworkPolicyPort 2:to:list:networking.v1.NetworkPolicyPeer
networking.v1.NetworkPolicyIngressRule 1:ports:list:networking.v1.NetworkPolicyPort 2:from:list:networking.v1.NetworkPolicyPeer
networking.v1.NetworkPolicyPeer 1:podSelector:one:meta.v1.LabelSelector 2:namespaceSelector:one:meta.v1.LabelSelector 3:ipBlock:one:networking.v1.IPBlock
networking.v1.NetworkPolicyPort 1:protocol:one:string 2:port:one:intOrString 3:endPort:one:int
networking.v1.NetworkPolicySpec 1:podSelector:one:meta.v1.LabelSelector 2:ingress:list:networking.v1.NetworkPolicyIngressRule 3:egress:list:networking.v1.NetworkPolicyEgressRule 4:policyTypes:list:string
networking.v1.ParentReference 1:group:omitEmpty:string 2:resource:omitEmpty:string 3:namespace:omitEmpty:string 4:name:omitEmpty:string
networking.v1.ServiceBackendPort 1:name:omitEmpty:string 2:number:omitEmpty:int
networking.v1.ServiceCIDR 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1.ServiceCIDRSpec 3:status:omitEmpty:networking.v1.ServiceCIDRStatus
networking.v1.ServiceCIDRSpec 1:cidrs:list:string
networking.v1.ServiceCIDRStatus 1:conditions:list:meta.v1.Condition
networking.v1beta1.HTTPIngressPath 1:path:omitEmpty:string 3:pathType:one:string 2:backend:one:networking.v1beta1.IngressBackend
networking.v1beta1.HTTPIngressRuleValue 1:paths:list:networking.v1beta1.HTTPIngressPath
networking.v1beta1.IPAddress 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1beta1.IPAddressSpec
networking.v1beta1.IPAddressSpec 1:parentRef:one:networking.v1beta1.ParentReference
networking.v1beta1.Ingress 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1beta1.IngressSpec 3:status:omitEmpty:networking.v1beta1.IngressStatus
networking.v1beta1.IngressBackend 1:serviceName:omitEmpty:string 2:servicePort:omitEmpty:intOrString 3:resource:one:core.v1.TypedLocalObjectReference
networking.v1beta1.IngressClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1beta1.IngressClassSpec
networking.v1beta1.IngressClassParametersReference 1:apiGroup:one:string 2:kind:one:string 3:name:one:string 4:scope:one:string 5:namespace:one:string
networking.v1beta1.IngressClassSpec 1:controller:omitEmpty:string 2:parameters:one:networking.v1beta1.IngressClassParametersReference
networking.v1beta1.IngressLoadBalancerIngress 1:ip:omitEmpty:string 2:hostname:omitEmpty:string 4:ports:list:networking.v1beta1.IngressPortStatus
networking.v1beta1.IngressLoadBalancerStatus 1:ingress:list:networking.v1beta1.IngressLoadBalancerIngress
networking.v1beta1.IngressPortStatus 1:port:one:int 2:protocol:one:string 3:error:one:string
networking.v1beta1.IngressRule 1:host:omitEmpty:string 2:ingressRuleValue:inline:networking.v1beta1.IngressRuleValue
networking.v1beta1.IngressRuleValue 1:http:one:networking.v1beta1.HTTPIngressRuleValue
networking.v1beta1.IngressSpec 4:ingressClassName:one:string 1:backend:one:networking.v1beta1.IngressBackend 2:tls:list:networking.v1beta1.IngressTLS 3:rules:list:networking.v1beta1.IngressRule
networking.v1beta1.IngressStatus 1:loadBalancer:omitEmpty:networking.v1beta1.IngressLoadBalancerStatus
networking.v1beta1.IngressTLS 1:hosts:list:string 2:secretName:omitEmpty:string
networking.v1beta1.ParentReference 1:group:omitEmpty:string 2:resource:omitEmpty:string 3:namespace:omitEmpty:string 4:name:omitEmpty:string
networking.v1beta1.ServiceCIDR 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:networking.v1beta1.ServiceCIDRSpec 3:status:omitEmpty:networking.v1beta1.ServiceCIDRStatus
networking.v1beta1.ServiceCIDRSpec 1:cidrs:list:string
networking.v1beta1.ServiceCIDRStatus 1:conditions:list:meta.v1.Condition
node.v1.Overhead 1:podFixed:map:wrapped
node.v1.RuntimeClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:handler:one:string 3:overhead:one:node.v1.Overhead 4:scheduling:one:node.v1.Scheduling
node.v1.Scheduling 1:nodeSelector:map:string 2:tolerations:list:core.v1.Toleration
node.v1alpha1.Overhead 1:podFixed:map:wrapped
node.v1alpha1.RuntimeClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:node.v1alpha1.RuntimeClassSpec
node.v1alpha1.RuntimeClassSpec 1:runtimeHandler:one:string 2:overhead:one:node.v1alpha1.Overhead 3:scheduling:one:node.v1alpha1.Scheduling
node.v1alpha1.Scheduling 1:nodeSelector:map:string 2:tolerations:list:core.v1.Toleration
node.v1beta1.Overhead 1:podFixed:map:wrapped
node.v1beta1.RuntimeClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:handler:one:string 3:overhead:one:node.v1beta1.Overhead 4:scheduling:one:node.v1beta1.Scheduling
node.v1beta1.Scheduling 1:nodeSelector:map:string 2:tolerations:list:core.v1.Toleration
policy.v1.Eviction 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:deleteOptions:one:meta.v1.DeleteOptions
policy.v1.PodDisruptionBudget 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:policy.v1.PodDisruptionBudgetSpec 3:status:omitEmpty:policy.v1.PodDisruptionBudgetStatus
policy.v1.PodDisruptionBudgetSpec 1:minAvailable:one:intOrString 2:selector:one:meta.v1.LabelSelector 3:maxUnavailable:one:intOrString 4:unhealthyPodEvictionPolicy:one:string
policy.v1.PodDisruptionBudgetStatus 1:observedGeneration:omitEmpty:int 2:disruptedPods:map:time 3:disruptionsAllowed:one:int 4:currentHealthy:one:int 5:desiredHealthy:one:int 6:expectedPods:one:int 7:conditions:list:meta.v1.Condition
policy.v1beta1.Eviction 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:deleteOptions:one:meta.v1.DeleteOptions
policy.v1beta1.PodDisruptionBudget 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:policy.v1beta1.PodDisruptionBudgetSpec 3:status:omitEmpty:policy.v1beta1.PodDisruptionBudgetStatus
policy.v1beta1.PodDisruptionBudgetSpec 1:minAvailable:one:intOrString 2:selector:one:meta.v1.LabelSelector 3:maxUnavailable:one:intOrString 4:unhealthyPodEvictionPolicy:one:string
policy.v1beta1.PodDisruptionBudgetStatus 1:observedGeneration:omitEmpty:int 2:disruptedPods:map:time 3:disruptionsAllowed:one:int 4:currentHealthy:one:int 5:desiredHealthy:one:int 6:expectedPods:one:int 7:conditions:list:meta.v1.Condition
rbac.v1.AggregationRule 1:clusterRoleSelectors:list:meta.v1.LabelSelector
rbac.v1.ClusterRole 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1.PolicyRule 3:aggregationRule:one:rbac.v1.AggregationRule
rbac.v1.ClusterRoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1.Subject 3:roleRef:one:rbac.v1.RoleRef
rbac.v1.PolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:resourceNames:list:string 5:nonResourceURLs:list:string
rbac.v1.Role 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1.PolicyRule
rbac.v1.RoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1.Subject 3:roleRef:one:rbac.v1.RoleRef
rbac.v1.RoleRef 1:apiGroup:one:string 2:kind:one:string 3:name:one:string
rbac.v1.Subject 1:kind:one:string 2:apiGroup:omitEmpty:string 3:name:one:string 4:namespace:omitEmpty:string
rbac.v1alpha1.AggregationRule 1:clusterRoleSelectors:list:meta.v1.LabelSelector
rbac.v1alpha1.ClusterRole 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1alpha1.PolicyRule 3:aggregationRule:one:rbac.v1alpha1.AggregationRule
rbac.v1alpha1.ClusterRoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1alpha1.Subject 3:roleRef:one:rbac.v1alpha1.RoleRef
rbac.v1alpha1.PolicyRule 1:verbs:list:string 3:apiGroups:list:string 4:resources:list:string 5:resourceNames:list:string 6:nonResourceURLs:list:string
rbac.v1alpha1.Role 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1alpha1.PolicyRule
rbac.v1alpha1.RoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1alpha1.Subject 3:roleRef:one:rbac.v1alpha1.RoleRef
rbac.v1alpha1.RoleRef 1:apiGroup:one:string 2:kind:one:string 3:name:one:string
rbac.v1alpha1.Subject 1:kind:one:string 2:apiVersion:omitEmpty:string 3:name:one:string 4:namespace:omitEmpty:string
rbac.v1beta1.AggregationRule 1:clusterRoleSelectors:list:meta.v1.LabelSelector
rbac.v1beta1.ClusterRole 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1beta1.PolicyRule 3:aggregationRule:one:rbac.v1beta1.AggregationRule
rbac.v1beta1.ClusterRoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1beta1.Subject 3:roleRef:one:rbac.v1beta1.RoleRef
rbac.v1beta1.PolicyRule 1:verbs:list:string 2:apiGroups:list:string 3:resources:list:string 4:resourceNames:list:string 5:nonResourceURLs:list:string
rbac.v1beta1.Role 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:rules:list:rbac.v1beta1.PolicyRule
rbac.v1beta1.RoleBinding 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:subjects:list:rbac.v1beta1.Subject 3:roleRef:one:rbac.v1beta1.RoleRef
rbac.v1beta1.RoleRef 1:apiGroup:one:string 2:kind:one:string 3:name:one:string
rbac.v1beta1.Subject 1:kind:one:string 2:apiGroup:omitEmpty:string 3:name:one:string 4:namespace:omitEmpty:string
resource.v1.AllocatedDeviceStatus 1:driver:one:string 2:pool:one:string 3:device:one:string 7:shareID:one:string 4:conditions:list:meta.v1.Condition 5:data:one:wrapped 6:networkData:one:resource.v1.NetworkDeviceData
resource.v1.AllocationResult 1:devices:omitEmpty:resource.v1.DeviceAllocationResult 3:nodeSelector:one:core.v1.NodeSelector 5:allocationTimestamp:one:time
resource.v1.CELDeviceSelector 1:expression:one:string
resource.v1.CapacityRequestPolicy 1:default:one:wrapped 3:validValues:list:wrapped 4:validRange:one:resource.v1.CapacityRequestPolicyRange
resource.v1.CapacityRequestPolicyRange 1:min:one:wrapped 2:max:one:wrapped 3:step:one:wrapped
resource.v1.CapacityRequirements 1:requests:map:wrapped
resource.v1.Counter 1:value:one:wrapped
resource.v1.CounterSet 1:name:one:string 2:counters:map:resource.v1.Counter
resource.v1.Device 1:name:one:string 2:attributes:map:resource.v1.DeviceAttribute 3:capacity:map:resource.v1.DeviceCapacity 4:consumesCounters:list:resource.v1.DeviceCounterConsumption 5:nodeName:one:string 6:nodeSelector:one:core.v1.NodeSelector 7:allNodes:one:bool 8:taints:list:resource.v1.DeviceTaint 9:bindsToNode:one:bool 10:bindingConditions:list:string 11:bindingFailureConditions:list:string 12:allowMultipleAllocations:one:bool 13:nodeAllocatableResourceMappings:map:resource.v1.NodeAllocatableResourceMapping
resource.v1.DeviceAllocationConfiguration 1:source:one:string 2:requests:list:string 3:deviceConfiguration:inline:resource.v1.DeviceConfiguration
resource.v1.DeviceAllocationResult 1:results:list:resource.v1.DeviceRequestAllocationResult 2:config:list:resource.v1.DeviceAllocationConfiguration
resource.v1.DeviceAttribute 2:int:one:int 3:bool:one:bool 4:string:one:string 5:version:one:string 6:ints:list:int 7:bools:list:bool 8:strings:list:string 9:versions:list:string
resource.v1.DeviceCapacity 1:value:one:wrapped 2:requestPolicy:one:resource.v1.CapacityRequestPolicy
resource.v1.DeviceClaim 1:requests:list:resource.v1.DeviceRequest 2:constraints:list:resource.v1.DeviceConstraint 3:config:list:resource.v1.DeviceClaimConfiguration
resource.v1.DeviceClaimConfiguration 1:requests:list:string 2:deviceConfiguration:inline:resource.v1.DeviceConfiguration
resource.v1.DeviceClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1.DeviceClassSpec
resource.v1.DeviceClassConfiguration 1:deviceConfiguration:inline:resource.v1.DeviceConfiguration
resource.v1.DeviceClassSpec 1:selectors:list:resource.v1.DeviceSelector 2:config:list:resource.v1.DeviceClassConfiguration 4:extendedResourceName:one:string
resource.v1.DeviceConfiguration 1:opaque:one:resource.v1.OpaqueDeviceConfiguration
resource.v1.DeviceConstraint 1:requests:list:string 2:matchAttribute:one:string 3:distinctAttribute:one:string
resource.v1.DeviceCounterConsumption 1:counterSet:one:string 2:counters:map:resource.v1.Counter
resource.v1.DeviceRequest 1:name:one:string 2:exactly:one:resource.v1.ExactDeviceRequest 3:firstAvailable:list:resource.v1.DeviceSubRequest
resource.v1.DeviceRequestAllocationResult 1:request:one:string 2:driver:one:string 3:pool:one:string 4:device:one:string 5:adminAccess:one:bool 6:tolerations:list:resource.v1.DeviceToleration 7:bindingConditions:list:string 8:bindingFailureConditions:list:string 9:shareID:one:string 10:consumedCapacity:map:wrapped
resource.v1.DeviceSelector 1:cel:one:resource.v1.CELDeviceSelector
resource.v1.DeviceSubRequest 1:name:one:string 2:deviceClassName:one:string 3:selectors:list:resource.v1.DeviceSelector 4:allocationMode:omitEmpty:string 5:count:omitEmpty:int 6:tolerations:list:resource.v1.DeviceToleration 7:capacity:one:resource.v1.CapacityRequirements
resource.v1.DeviceTaint 1:key:one:string 2:value:omitEmpty:string 3:effect:one:string 4:timeAdded:one:time
resource.v1.DeviceToleration 1:key:omitEmpty:string 2:operator:omitEmpty:string 3:value:omitEmpty:string 4:effect:omitEmpty:string 5:tolerationSeconds:one:int
resource.v1.ExactDeviceRequest 1:deviceClassName:one:string 2:selectors:list:resource.v1.DeviceSelector 3:allocationMode:omitEmpty:string 4:count:omitEmpty:int 5:adminAccess:one:bool 6:tolerations:list:resource.v1.DeviceToleration 7:capacity:one:resource.v1.CapacityRequirements
resource.v1.NetworkDeviceData 1:interfaceName:omitEmpty:string 2:ips:list:string 3:hardwareAddress:omitEmpty:string
resource.v1.NodeAllocatableResourceMapping 1:capacityKey:one:string 2:allocationMultiplier:one:wrapped
resource.v1.OpaqueDeviceConfiguration 1:driver:one:string 2:parameters:one:wrapped
resource.v1.ResourceClaim 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1.ResourceClaimSpec 3:status:omitEmpty:resource.v1.ResourceClaimStatus
resource.v1.ResourceClaimConsumerReference 1:apiGroup:omitEmpty:string 3:resource:one:string 4:name:one:string 5:uid:one:string
resource.v1.ResourceClaimSpec 1:devices:one:resource.v1.DeviceClaim
resource.v1.ResourceClaimStatus 1:allocation:one:resource.v1.AllocationResult 2:reservedFor:list:resource.v1.ResourceClaimConsumerReference 4:devices:list:resource.v1.AllocatedDeviceStatus
resource.v1.ResourceClaimTemplate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1.ResourceClaimTemplateSpec
resource.v1.ResourceClaimTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1.ResourceClaimSpec
resource.v1.ResourcePool 1:name:one:string 2:generation:one:int 3:resourceSliceCount:one:int
resource.v1.ResourceSlice 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1.ResourceSliceSpec
resource.v1.ResourceSliceSpec 1:driver:one:string 2:pool:one:resource.v1.ResourcePool 3:nodeName:one:string 4:nodeSelector:one:core.v1.NodeSelector 5:allNodes:one:bool 6:devices:list:resource.v1.Device 7:perDeviceNodeSelection:one:bool 8:sharedCounters:list:resource.v1.CounterSet
resource.v1alpha3.DeviceTaint 1:key:one:string 2:value:omitEmpty:string 3:effect:one:string 4:timeAdded:one:time
resource.v1alpha3.DeviceTaintRule 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1alpha3.DeviceTaintRuleSpec 3:status:omitEmpty:resource.v1alpha3.DeviceTaintRuleStatus
resource.v1alpha3.DeviceTaintRuleSpec 1:deviceSelector:one:resource.v1alpha3.DeviceTaintSelector 2:taint:omitEmpty:resource.v1alpha3.DeviceTaint
resource.v1alpha3.DeviceTaintRuleStatus 1:conditions:list:meta.v1.Condition
resource.v1alpha3.DeviceTaintSelector 2:driver:one:string 3:pool:one:string 4:device:one:string
resource.v1alpha3.PoolStatus 1:driver:omitEmpty:string 2:poolName:omitEmpty:string 9:generation:one:int 8:resourceSliceCount:one:int 4:totalDevices:one:int 5:allocatedDevices:one:int 6:availableDevices:one:int 7:unavailableDevices:one:int 3:nodeName:one:string 10:validationError:one:string
resource.v1alpha3.ResourcePoolStatusRequest 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1alpha3.ResourcePoolStatusRequestSpec 3:status:one:resource.v1alpha3.ResourcePoolStatusRequestStatus
resource.v1alpha3.ResourcePoolStatusRequestSpec 1:driver:one:string 2:poolName:one:string 3:limit:one:int
resource.v1alpha3.ResourcePoolStatusRequestStatus 6:poolCount:one:int 2:pools:list:resource.v1alpha3.PoolStatus 3:conditions:list:meta.v1.Condition
resource.v1beta1.AllocatedDeviceStatus 1:driver:one:string 2:pool:one:string 3:device:one:string 7:shareID:one:string 4:conditions:list:meta.v1.Condition 5:data:one:wrapped 6:networkData:one:resource.v1beta1.NetworkDeviceData
resource.v1beta1.AllocationResult 1:devices:omitEmpty:resource.v1beta1.DeviceAllocationResult 3:nodeSelector:one:core.v1.NodeSelector 5:allocationTimestamp:one:time
resource.v1beta1.BasicDevice 1:attributes:map:resource.v1beta1.DeviceAttribute 2:capacity:map:resource.v1beta1.DeviceCapacity 3:consumesCounters:list:resource.v1beta1.DeviceCounterConsumption 4:nodeName:one:string 5:nodeSelector:one:core.v1.NodeSelector 6:allNodes:one:bool 7:taints:list:resource.v1beta1.DeviceTaint 8:bindsToNode:one:bool 9:bindingConditions:list:string 10:bindingFailureConditions:list:string 11:allowMultipleAllocations:one:bool 12:nodeAllocatableResourceMappings:map:resource.v1beta1.NodeAllocatableResourceMapping
resource.v1beta1.CELDeviceSelector 1:expression:one:string
resource.v1beta1.CapacityRequestPolicy 1:default:one:wrapped 3:validValues:list:wrapped 4:validRange:one:resource.v1beta1.CapacityRequestPolicyRange
resource.v1beta1.CapacityRequestPolicyRange 1:min:one:wrapped 2:max:one:wrapped 3:step:one:wrapped
resource.v1beta1.CapacityRequirements 1:requests:map:wrapped
resource.v1beta1.Counter 1:value:one:wrapped
resource.v1beta1.CounterSet 1:name:one:string 2:counters:map:resource.v1beta1.Counter
resource.v1beta1.Device 1:name:one:string 2:basic:one:resource.v1beta1.BasicDevice
resource.v1beta1.DeviceAllocationConfiguration 1:source:one:string 2:requests:list:string 3:deviceConfiguration:inline:resource.v1beta1.DeviceConfiguration
resource.v1beta1.DeviceAllocationResult 1:results:list:resource.v1beta1.DeviceRequestAllocationResult 2:config:list:resource.v1beta1.DeviceAllocationConfiguration
resource.v1beta1.DeviceAttribute 2:int:one:int 3:bool:one:bool 4:string:one:string 5:version:one:string 6:ints:list:int 7:bools:list:bool 8:strings:list:string 9:versions:list:string
resource.v1beta1.DeviceCapacity 1:value:one:wrapped 2:requestPolicy:one:resource.v1beta1.CapacityRequestPolicy
resource.v1beta1.DeviceClaim 1:requests:list:resource.v1beta1.DeviceRequest 2:constraints:list:resource.v1beta1.DeviceConstraint 3:config:list:resource.v1beta1.DeviceClaimConfiguration
resource.v1beta1.DeviceClaimConfiguration 1:requests:list:string 2:deviceConfiguration:inline:resource.v1beta1.DeviceConfiguration
resource.v1beta1.DeviceClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta1.DeviceClassSpec
resource.v1beta1.DeviceClassConfiguration 1:deviceConfiguration:inline:resource.v1beta1.DeviceConfiguration
resource.v1beta1.DeviceClassSpec 1:selectors:list:resource.v1beta1.DeviceSelector 2:config:list:resource.v1beta1.DeviceClassConfiguration 4:extendedResourceName:one:string
resource.v1beta1.DeviceConfiguration 1:opaque:one:resource.v1beta1.OpaqueDeviceConfiguration
resource.v1beta1.DeviceConstraint 1:requests:list:string 2:matchAttribute:one:string 3:distinctAttribute:one:string
resource.v1beta1.DeviceCounterConsumption 1:counterSet:one:string 2:counters:map:resource.v1beta1.Counter
resource.v1beta1.DeviceRequest 1:name:one:string 2:deviceClassName:one:string 3:selectors:list:resource.v1beta1.DeviceSelector 4:allocationMode:omitEmpty:string 5:count:omitEmpty:int 6:adminAccess:one:bool 7:firstAvailable:list:resource.v1beta1.DeviceSubRequest 8:tolerations:list:resource.v1beta1.DeviceToleration 9:capacity:one:resource.v1beta1.CapacityRequirements
resource.v1beta1.DeviceRequestAllocationResult 1:request:one:string 2:driver:one:string 3:pool:one:string 4:device:one:string 5:adminAccess:one:bool 6:tolerations:list:resource.v1beta1.DeviceToleration 7:bindingConditions:list:string 8:bindingFailureConditions:list:string 9:shareID:one:string 10:consumedCapacity:map:wrapped
resource.v1beta1.DeviceSelector 1:cel:one:resource.v1beta1.CELDeviceSelector
resource.v1beta1.DeviceSubRequest 1:name:one:string 2:deviceClassName:one:string 3:selectors:list:resource.v1beta1.DeviceSelector 4:allocationMode:omitEmpty:string 5:count:omitEmpty:int 7:tolerations:list:resource.v1beta1.DeviceToleration 8:capacity:one:resource.v1beta1.CapacityRequirements
resource.v1beta1.DeviceTaint 1:key:one:string 2:value:omitEmpty:string 3:effect:one:string 4:timeAdded:one:time
resource.v1beta1.DeviceToleration 1:key:omitEmpty:string 2:operator:omitEmpty:string 3:value:omitEmpty:string 4:effect:omitEmpty:string 5:tolerationSeconds:one:int
resource.v1beta1.NetworkDeviceData 1:interfaceName:omitEmpty:string 2:ips:list:string 3:hardwareAddress:omitEmpty:string
resource.v1beta1.NodeAllocatableResourceMapping 1:capacityKey:one:string 2:allocationMultiplier:one:wrapped
resource.v1beta1.OpaqueDeviceConfiguration 1:driver:one:string 2:parameters:one:wrapped
resource.v1beta1.ResourceClaim 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta1.ResourceClaimSpec 3:status:omitEmpty:resource.v1beta1.ResourceClaimStatus
resource.v1beta1.ResourceClaimConsumerReference 1:apiGroup:omitEmpty:string 3:resource:one:string 4:name:one:string 5:uid:one:string
resource.v1beta1.ResourceClaimSpec 1:devices:one:resource.v1beta1.DeviceClaim
resource.v1beta1.ResourceClaimStatus 1:allocation:one:resource.v1beta1.AllocationResult 2:reservedFor:list:resource.v1beta1.ResourceClaimConsumerReference 4:devices:list:resource.v1beta1.AllocatedDeviceStatus
resource.v1beta1.ResourceClaimTemplate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta1.ResourceClaimTemplateSpec
resource.v1beta1.ResourceClaimTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta1.ResourceClaimSpec
resource.v1beta1.ResourcePool 1:name:one:string 2:generation:one:int 3:resourceSliceCount:one:int
resource.v1beta1.ResourceSlice 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta1.ResourceSliceSpec
resource.v1beta1.ResourceSliceSpec 1:driver:one:string 2:pool:one:resource.v1beta1.ResourcePool 3:nodeName:omitEmpty:string 4:nodeSelector:one:core.v1.NodeSelector 5:allNodes:omitEmpty:bool 6:devices:list:resource.v1beta1.Device 7:perDeviceNodeSelection:one:bool 8:sharedCounters:list:resource.v1beta1.CounterSet
resource.v1beta2.AllocatedDeviceStatus 1:driver:one:string 2:pool:one:string 3:device:one:string 7:shareID:one:string 4:conditions:list:meta.v1.Condition 5:data:one:wrapped 6:networkData:one:resource.v1beta2.NetworkDeviceData
resource.v1beta2.AllocationResult 1:devices:omitEmpty:resource.v1beta2.DeviceAllocationResult 3:nodeSelector:one:core.v1.NodeSelector 5:allocationTimestamp:one:time
resource.v1beta2.CELDeviceSelector 1:expression:one:string
resource.v1beta2.CapacityRequestPolicy 1:default:one:wrapped 3:validValues:list:wrapped 4:validRange:one:resource.v1beta2.CapacityRequestPolicyRange
resource.v1beta2.CapacityRequestPolicyRange 1:min:one:wrapped 2:max:one:wrapped 3:step:one:wrapped
resource.v1beta2.CapacityRequirements 1:requests:map:wrapped
resource.v1beta2.Counter 1:value:one:wrapped
resource.v1beta2.CounterSet 1:name:one:string 2:counters:map:resource.v1beta2.Counter
resource.v1beta2.Device 1:name:one:string 2:attributes:map:resource.v1beta2.DeviceAttribute 3:capacity:map:resource.v1beta2.DeviceCapacity 4:consumesCounters:list:resource.v1beta2.DeviceCounterConsumption 5:nodeName:one:string 6:nodeSelector:one:core.v1.NodeSelector 7:allNodes:one:bool 8:taints:list:resource.v1beta2.DeviceTaint 9:bindsToNode:one:bool 10:bindingConditions:list:string 11:bindingFailureConditions:list:string 12:allowMultipleAllocations:one:bool 13:nodeAllocatableResourceMappings:map:resource.v1beta2.NodeAllocatableResourceMapping
resource.v1beta2.DeviceAllocationConfiguration 1:source:one:string 2:requests:list:string 3:deviceConfiguration:inline:resource.v1beta2.DeviceConfiguration
resource.v1beta2.DeviceAllocationResult 1:results:list:resource.v1beta2.DeviceRequestAllocationResult 2:config:list:resource.v1beta2.DeviceAllocationConfiguration
resource.v1beta2.DeviceAttribute 2:int:one:int 3:bool:one:bool 4:string:one:string 5:version:one:string 6:ints:list:int 7:bools:list:bool 8:strings:list:string 9:versions:list:string
resource.v1beta2.DeviceCapacity 1:value:one:wrapped 2:requestPolicy:one:resource.v1beta2.CapacityRequestPolicy
resource.v1beta2.DeviceClaim 1:requests:list:resource.v1beta2.DeviceRequest 2:constraints:list:resource.v1beta2.DeviceConstraint 3:config:list:resource.v1beta2.DeviceClaimConfiguration
resource.v1beta2.DeviceClaimConfiguration 1:requests:list:string 2:deviceConfiguration:inline:resource.v1beta2.DeviceConfiguration
resource.v1beta2.DeviceClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.DeviceClassSpec
resource.v1beta2.DeviceClassConfiguration 1:deviceConfiguration:inline:resource.v1beta2.DeviceConfiguration
resource.v1beta2.DeviceClassSpec 1:selectors:list:resource.v1beta2.DeviceSelector 2:config:list:resource.v1beta2.DeviceClassConfiguration 4:extendedResourceName:one:string
resource.v1beta2.DeviceConfiguration 1:opaque:one:resource.v1beta2.OpaqueDeviceConfiguration
resource.v1beta2.DeviceConstraint 1:requests:list:string 2:matchAttribute:one:string 3:distinctAttribute:one:string
resource.v1beta2.DeviceCounterConsumption 1:counterSet:one:string 2:counters:map:resource.v1beta2.Counter
resource.v1beta2.DeviceRequest 1:name:one:string 2:exactly:one:resource.v1beta2.ExactDeviceRequest 3:firstAvailable:list:resource.v1beta2.DeviceSubRequest
resource.v1beta2.DeviceRequestAllocationResult 1:request:one:string 2:driver:one:string 3:pool:one:string 4:device:one:string 5:adminAccess:one:bool 6:tolerations:list:resource.v1beta2.DeviceToleration 7:bindingConditions:list:string 8:bindingFailureConditions:list:string 9:shareID:one:string 10:consumedCapacity:map:wrapped
resource.v1beta2.DeviceSelector 1:cel:one:resource.v1beta2.CELDeviceSelector
resource.v1beta2.DeviceSubRequest 1:name:one:string 2:deviceClassName:one:string 3:selectors:list:resource.v1beta2.DeviceSelector 4:allocationMode:omitEmpty:string 5:count:omitEmpty:int 6:tolerations:list:resource.v1beta2.DeviceToleration 7:capacity:one:resource.v1beta2.CapacityRequirements
resource.v1beta2.DeviceTaint 1:key:one:string 2:value:omitEmpty:string 3:effect:one:string 4:timeAdded:one:time
resource.v1beta2.DeviceTaintRule 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.DeviceTaintRuleSpec 3:status:omitEmpty:resource.v1beta2.DeviceTaintRuleStatus
resource.v1beta2.DeviceTaintRuleSpec 1:deviceSelector:one:resource.v1beta2.DeviceTaintSelector 2:taint:omitEmpty:resource.v1beta2.DeviceTaint
resource.v1beta2.DeviceTaintRuleStatus 1:conditions:list:meta.v1.Condition
resource.v1beta2.DeviceTaintSelector 2:driver:one:string 3:pool:one:string 4:device:one:string
resource.v1beta2.DeviceToleration 1:key:omitEmpty:string 2:operator:omitEmpty:string 3:value:omitEmpty:string 4:effect:omitEmpty:string 5:tolerationSeconds:one:int
resource.v1beta2.ExactDeviceRequest 1:deviceClassName:one:string 2:selectors:list:resource.v1beta2.DeviceSelector 3:allocationMode:omitEmpty:string 4:count:omitEmpty:int 5:adminAccess:one:bool 6:tolerations:list:resource.v1beta2.DeviceToleration 7:capacity:one:resource.v1beta2.CapacityRequirements
resource.v1beta2.NetworkDeviceData 1:interfaceName:omitEmpty:string 2:ips:list:string 3:hardwareAddress:omitEmpty:string
resource.v1beta2.NodeAllocatableResourceMapping 1:capacityKey:one:string 2:allocationMultiplier:one:wrapped
resource.v1beta2.OpaqueDeviceConfiguration 1:driver:one:string 2:parameters:one:wrapped
resource.v1beta2.ResourceClaim 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.ResourceClaimSpec 3:status:omitEmpty:resource.v1beta2.ResourceClaimStatus
resource.v1beta2.ResourceClaimConsumerReference 1:apiGroup:omitEmpty:string 3:resource:one:string 4:name:one:string 5:uid:one:string
resource.v1beta2.ResourceClaimSpec 1:devices:one:resource.v1beta2.DeviceClaim
resource.v1beta2.ResourceClaimStatus 1:allocation:one:resource.v1beta2.AllocationResult 2:reservedFor:list:resource.v1beta2.ResourceClaimConsumerReference 4:devices:list:resource.v1beta2.AllocatedDeviceStatus
resource.v1beta2.ResourceClaimTemplate 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.ResourceClaimTemplateSpec
resource.v1beta2.ResourceClaimTemplateSpec 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.ResourceClaimSpec
resource.v1beta2.ResourcePool 1:name:one:string 2:generation:one:int 3:resourceSliceCount:one:int
resource.v1beta2.ResourceSlice 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:resource.v1beta2.ResourceSliceSpec
resource.v1beta2.ResourceSliceSpec 1:driver:one:string 2:pool:one:resource.v1beta2.ResourcePool 3:nodeName:one:string 4:nodeSelector:one:core.v1.NodeSelector 5:allNodes:one:bool 6:devices:list:resource.v1beta2.Device 7:perDeviceNodeSelection:one:bool 8:sharedCounters:list:resource.v1beta2.CounterSet
scheduling.v1.PriorityClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:value:one:int 3:globalDefault:omitEmpty:bool 4:description:omitEmpty:string 5:preemptionPolicy:one:string
scheduling.v1alpha2.BasicSchedulingPolicy
scheduling.v1alpha2.GangSchedulingPolicy 1:minCount:one:int
scheduling.v1alpha2.PodGroup 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:scheduling.v1alpha2.PodGroupSpec 3:status:omitEmpty:scheduling.v1alpha2.PodGroupStatus
scheduling.v1alpha2.PodGroupResourceClaim 1:name:one:string 2:resourceClaimName:one:string 3:resourceClaimTemplateName:one:string
scheduling.v1alpha2.PodGroupResourceClaimStatus 1:name:one:string 2:resourceClaimName:one:string
scheduling.v1alpha2.PodGroupSchedulingConstraints 1:topology:list:scheduling.v1alpha2.TopologyConstraint
scheduling.v1alpha2.PodGroupSchedulingPolicy 1:basic:one:scheduling.v1alpha2.BasicSchedulingPolicy 2:gang:one:scheduling.v1alpha2.GangSchedulingPolicy
scheduling.v1alpha2.PodGroupSpec 1:podGroupTemplateRef:one:scheduling.v1alpha2.PodGroupTemplateReference 2:schedulingPolicy:one:scheduling.v1alpha2.PodGroupSchedulingPolicy 3:schedulingConstraints:one:scheduling.v1alpha2.PodGroupSchedulingConstraints 4:resourceClaims:list:scheduling.v1alpha2.PodGroupResourceClaim 5:disruptionMode:one:string 6:priorityClassName:omitEmpty:string 7:priority:one:int
scheduling.v1alpha2.PodGroupStatus 1:conditions:list:meta.v1.Condition 2:resourceClaimStatuses:list:scheduling.v1alpha2.PodGroupResourceClaimStatus
scheduling.v1alpha2.PodGroupTemplate 1:name:one:string 2:schedulingPolicy:one:scheduling.v1alpha2.PodGroupSchedulingPolicy 3:schedulingConstraints:one:scheduling.v1alpha2.PodGroupSchedulingConstraints 4:resourceClaims:list:scheduling.v1alpha2.PodGroupResourceClaim 5:disruptionMode:one:string 6:priorityClassName:omitEmpty:string 7:priority:one:int
scheduling.v1alpha2.PodGroupTemplateReference 1:workload:one:scheduling.v1alpha2.WorkloadPodGroupTemplateReference
scheduling.v1alpha2.TopologyConstraint 1:key:one:string
scheduling.v1alpha2.TypedLocalObjectReference 1:apiGroup:omitEmpty:string 2:kind:one:string 3:name:one:string
scheduling.v1alpha2.Workload 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:scheduling.v1alpha2.WorkloadSpec
scheduling.v1alpha2.WorkloadPodGroupTemplateReference 1:workloadName:one:string 2:podGroupTemplateName:one:string
scheduling.v1alpha2.WorkloadSpec 1:controllerRef:one:scheduling.v1alpha2.TypedLocalObjectReference 2:podGroupTemplates:list:scheduling.v1alpha2.PodGroupTemplate
scheduling.v1beta1.PriorityClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:value:one:int 3:globalDefault:omitEmpty:bool 4:description:omitEmpty:string 5:preemptionPolicy:one:string
storage.v1.CSIDriver 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1.CSIDriverSpec
storage.v1.CSIDriverSpec 1:attachRequired:one:bool 2:podInfoOnMount:one:bool 3:volumeLifecycleModes:list:string 4:storageCapacity:one:bool 5:fsGroupPolicy:one:string 6:tokenRequests:list:storage.v1.TokenRequest 7:requiresRepublish:one:bool 8:seLinuxMount:one:bool 9:nodeAllocatableUpdatePeriodSeconds:one:int 10:serviceAccountTokenInSecrets:one:bool 11:preventPodSchedulingIfMissing:one:bool
storage.v1.CSINode 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1.CSINodeSpec
storage.v1.CSINodeDriver 1:name:one:string 2:nodeID:one:string 3:topologyKeys:list:string 4:allocatable:one:storage.v1.VolumeNodeResources
storage.v1.CSINodeSpec 1:drivers:list:storage.v1.CSINodeDriver
storage.v1.CSIStorageCapacity 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:nodeTopology:one:meta.v1.LabelSelector 3:storageClassName:one:string 4:capacity:one:wrapped 5:maximumVolumeSize:one:wrapped
storage.v1.StorageClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:provisioner:one:string 3:parameters:map:string 4:reclaimPolicy:one:string 5:mountOptions:list:string 6:allowVolumeExpansion:one:bool 7:volumeBindingMode:one:string 8:allowedTopologies:list:core.v1.TopologySelectorTerm
storage.v1.TokenRequest 1:audience:one:string 2:expirationSeconds:one:int
storage.v1.VolumeAttachment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1.VolumeAttachmentSpec 3:status:omitEmpty:storage.v1.VolumeAttachmentStatus
storage.v1.VolumeAttachmentSource 1:persistentVolumeName:one:string 2:inlineVolumeSpec:one:core.v1.PersistentVolumeSpec
storage.v1.VolumeAttachmentSpec 1:attacher:one:string 2:source:one:storage.v1.VolumeAttachmentSource 3:nodeName:one:string
storage.v1.VolumeAttachmentStatus 1:attached:one:bool 2:attachmentMetadata:map:string 3:attachError:one:storage.v1.VolumeError 4:detachError:one:storage.v1.VolumeError
storage.v1.VolumeAttributesClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:driverName:one:string 3:parameters:map:string
storage.v1.VolumeError 1:time:omitEmpty:time 2:message:omitEmpty:string 3:errorCode:one:int
storage.v1.VolumeNodeResources 1:count:one:int
storage.v1alpha1.CSIStorageCapacity 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:nodeTopology:one:meta.v1.LabelSelector 3:storageClassName:one:string 4:capacity:one:wrapped 5:maximumVolumeSize:one:wrapped
storage.v1alpha1.VolumeAttachment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1alpha1.VolumeAttachmentSpec 3:status:omitEmpty:storage.v1alpha1.VolumeAttachmentStatus
storage.v1alpha1.VolumeAttachmentSource 1:persistentVolumeName:one:string 2:inlineVolumeSpec:one:core.v1.PersistentVolumeSpec
storage.v1alpha1.VolumeAttachmentSpec 1:attacher:one:string 2:source:one:storage.v1alpha1.VolumeAttachmentSource 3:nodeName:one:string
storage.v1alpha1.VolumeAttachmentStatus 1:attached:one:bool 2:attachmentMetadata:map:string 3:attachError:one:storage.v1alpha1.VolumeError 4:detachError:one:storage.v1alpha1.VolumeError
storage.v1alpha1.VolumeAttributesClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:driverName:one:string 3:parameters:map:string
storage.v1alpha1.VolumeError 1:time:omitEmpty:time 2:message:omitEmpty:string 3:errorCode:one:int
storage.v1beta1.CSIDriver 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1beta1.CSIDriverSpec
storage.v1beta1.CSIDriverSpec 1:attachRequired:one:bool 2:podInfoOnMount:one:bool 3:volumeLifecycleModes:list:string 4:storageCapacity:one:bool 5:fsGroupPolicy:one:string 6:tokenRequests:list:storage.v1beta1.TokenRequest 7:requiresRepublish:one:bool 8:seLinuxMount:one:bool 9:nodeAllocatableUpdatePeriodSeconds:one:int 10:serviceAccountTokenInSecrets:one:bool 11:preventPodSchedulingIfMissing:one:bool
storage.v1beta1.CSINode 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1beta1.CSINodeSpec
storage.v1beta1.CSINodeDriver 1:name:one:string 2:nodeID:one:string 3:topologyKeys:list:string 4:allocatable:one:storage.v1beta1.VolumeNodeResources
storage.v1beta1.CSINodeSpec 1:drivers:list:storage.v1beta1.CSINodeDriver
storage.v1beta1.CSIStorageCapacity 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:nodeTopology:one:meta.v1.LabelSelector 3:storageClassName:one:string 4:capacity:one:wrapped 5:maximumVolumeSize:one:wrapped
storage.v1beta1.StorageClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:provisioner:one:string 3:parameters:map:string 4:reclaimPolicy:one:string 5:mountOptions:list:string 6:allowVolumeExpansion:one:bool 7:volumeBindingMode:one:string 8:allowedTopologies:list:core.v1.TopologySelectorTerm
storage.v1beta1.TokenRequest 1:audience:one:string 2:expirationSeconds:one:int
storage.v1beta1.VolumeAttachment 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:one:storage.v1beta1.VolumeAttachmentSpec 3:status:omitEmpty:storage.v1beta1.VolumeAttachmentStatus
storage.v1beta1.VolumeAttachmentSource 1:persistentVolumeName:one:string 2:inlineVolumeSpec:one:core.v1.PersistentVolumeSpec
storage.v1beta1.VolumeAttachmentSpec 1:attacher:one:string 2:source:one:storage.v1beta1.VolumeAttachmentSource 3:nodeName:one:string
storage.v1beta1.VolumeAttachmentStatus 1:attached:one:bool 2:attachmentMetadata:map:string 3:attachError:one:storage.v1beta1.VolumeError 4:detachError:one:storage.v1beta1.VolumeError
storage.v1beta1.VolumeAttributesClass 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:driverName:one:string 3:parameters:map:string
storage.v1beta1.VolumeError 1:time:omitEmpty:time 2:message:omitEmpty:string 3:errorCode:one:int
storage.v1beta1.VolumeNodeResources 1:count:one:int
storagemigration.v1beta1.StorageVersionMigration 1:metadata:omitEmpty:meta.v1.ObjectMeta 2:spec:omitEmpty:storagemigration.v1beta1.StorageVersionMigrationSpec 3:status:omitEmpty:storagemigration.v1beta1.StorageVersionMigrationStatus
storagemigration.v1beta1.StorageVersionMigrationSpec 1:resource:one:meta.v1.GroupResource
storagemigration.v1beta1.StorageVersionMigrationStatus 1:conditions:list:meta.v1.Condition 2:resourceVersion:omitEmpty:string
"""
