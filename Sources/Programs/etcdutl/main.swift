import OfflineCommands
import Terminal

launch(Etcdutl.self)
