import EtcdAPI
import EtcdClient

// Both modules have these: here an answer is the message as it came, with all that can be printed.
typealias Event = EtcdAPI.Event
typealias KeyValue = EtcdAPI.KeyValue
typealias Member = EtcdAPI.Member
typealias Permission = EtcdAPI.Permission
typealias PutResponse = EtcdAPI.PutResponse
